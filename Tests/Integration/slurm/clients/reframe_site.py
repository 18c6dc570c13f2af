"""ReFrame's description of the cluster. The scheduler `slurm` asks `sacct` for states, and `squeue` asks that command."""

site_configuration = {
    "systems": [
        {
            "name": "site",
            "hostnames": [".*"],
            "partitions": [
                {"name": name, "scheduler": name, "launcher": "srun", "access": ["--partition=main"], "environs": ["builtin"]}
                for name in ["slurm", "squeue"]
            ],
        }
    ],
}
