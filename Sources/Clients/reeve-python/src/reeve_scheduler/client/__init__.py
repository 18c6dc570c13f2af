"""`Client` and `AsyncClient`, which use the public API in `proto/reeve/api/v1`."""
