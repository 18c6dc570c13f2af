"""The picture and the table of 1,000 nodes."""

import pytest
from sleeper import Sleeper

pytestmark = [pytest.mark.long, pytest.mark.alone]
UP_OPTIONS = ["--virtual", "1000", "--racks", "40", "--cpus", "2", "--run-time", "1h"]


def test_all_nodes_fit_on_two_screens(browser, api_cluster):
    api_cluster.reeve("submit", "--array", "1-700", "--", "true")
    Sleeper("dask", "lab", count=500)
    browser.open("/cluster?by=framework")
    browser.see("job queue 700 tasks")
    browser.see("dask framework 500 tasks")
    browser.wait("all nodes are drawn", "document.querySelectorAll('.node').length === 1000")
    assert browser.run("return document.querySelectorAll('.rack').length") == 40
    assert browser.run("return document.body.scrollHeight / innerHeight") <= 2
    browser.check("large-cluster")
    browser.click(".rack h3 a")
    browser.see("25 of 25 nodes up")
