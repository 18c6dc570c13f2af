# Finds the variants of several samples with minimap2, samtools and bcftools.
#
#   reeve submit -f workflow.yaml --upload --wait
id: variants
params:
  samples: [ada, ben, cleo]
  # The length of the genome.
  bases: 100000
  align-memory: 512MiB
defaults: {memory: 256MiB}
tasks:
  - id: reference
    command: python3 genome.py reference %{params.bases} > genome.fa && samtools faidx genome.fa
    outputs: [genome.fa, genome.fa.fai]

  - id: reads
    values: "%{params.samples}"
    after: [reference]
    inputs: [genome.fa]
    command: python3 genome.py reads %{value} > %{value}.fq
    outputs: ["%{value}.fq"]

  - id: align
    values: "%{params.samples}"
    after: [reference, {task: reads, each: true}]
    inputs: [genome.fa, "%{value}.fq"]
    memory: "%{params.align-memory}"
    command: |
      minimap2 -t 1 -ax sr -R '@RG\tID:%{value}\tSM:%{value}' -o unsorted.sam genome.fa %{value}.fq
      samtools sort -m 100M -o %{value}.bam unsorted.sam
      rm unsorted.sam
    outputs: ["%{value}.bam"]

  - id: call
    after: [reference, align]
    inputs: ["genome.*", "*.bam"]
    command: |
      bcftools mpileup -f genome.fa -Ou -o pileup.bcf *.bam
      bcftools call --ploidy 1 -mv -o variants.vcf pileup.bcf
      rm pileup.bcf
    outputs: [variants.vcf]

  - id: check
    after: [reference, call]
    inputs: [genome.fa, variants.vcf]
    command: |
      bcftools query -i 'GT="alt"' -f '[%SAMPLE %POS %TGT\n]' variants.vcf > found.txt
      python3 genome.py check %{params.samples} < found.txt
