"""One check of ReFrame passes on all nodes, and one fails."""

import reframe
import reframe.utility.sanity as sanity
from reframe.core.builtins import sanity_function


@reframe.simple_test
class AllNodes(reframe.RunOnlyRegressionTest):
    valid_systems = ["*"]
    valid_prog_environs = ["*"]
    executable = "printenv SLURM_NODEID"
    # ReFrame counts the nodes itself.
    num_tasks = 0
    num_tasks_per_node = 1

    @sanity_function
    def has_three_nodes(self):
        return sanity.assert_eq(sanity.sorted(sanity.extractall(r"^\d+$", self.stdout)), ["0", "1", "2"])


@reframe.simple_test
class Failing(reframe.RunOnlyRegressionTest):
    valid_systems = ["site:slurm"]
    valid_prog_environs = ["*"]
    executable = "sh -c 'exit 3'"

    @sanity_function
    def has_completed(self):
        return sanity.assert_eq(self.job.state, "COMPLETED")
