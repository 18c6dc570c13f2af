# Enter the --metrics addresses of your processes. The alerts expect the masters in the job `reeve`.
global: {scrape_interval: 15s, evaluation_interval: 15s}
rule_files: [alerts.yml]
scrape_configs:
  - job_name: reeve
    static_configs: [{targets: ["10.0.0.1:7090", "10.0.0.2:7090", "10.0.0.3:7090"]}]
  - job_name: reeve-nodes
    static_configs: [{targets: ["10.0.0.4:7090"]}]
