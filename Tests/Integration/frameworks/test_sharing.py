"""The experiment in Examples/sharing."""

import json
from xml.etree import ElementTree

import pytest

import support

SECONDS_MAX = 1200
pytestmark = [pytest.mark.frameworks, pytest.mark.alone, pytest.mark.seconds_max(SECONDS_MAX)]


def test_all_results_are_correct_and_only_sharing_lets_a_role_exceed_its_partition(tmp_path):
    output = support.output_of(support.REPOSITORY / "Examples/sharing/run", tmp_path, timeout=SECONDS_MAX)
    assert "All results are correct" in output
    results = json.loads((tmp_path / "sharing.json").read_text())
    peaks = {mode: max(max(held.values()) for _, held in result["samples"]) for mode, result in results.items()}
    assert peaks["static"] == 2 < peaks["shared"]
    assert len(ElementTree.parse(tmp_path / "sharing.svg").findall(".//{*}path[@fill]")) == 8
