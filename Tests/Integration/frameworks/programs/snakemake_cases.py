"""Snakemake's own tests for executor plugins. test_snakemake.py runs them in the Python that has Snakemake."""

from snakemake.common.tests import TestWorkflowsLocalStorageBase


class TestReeve(TestWorkflowsLocalStorageBase):
    __test__ = True

    def get_executor(self):
        return "reeve"

    def get_executor_settings(self):
        return None
