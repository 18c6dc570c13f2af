"""Runs each page of a release against today's programs. REEVE_RELEASED_COMMIT names the release."""

import pytest

from released.amendments import read_exceptions
from released.pages import all_pages
from released.release import Release
from released.runner import run_page

RELEASE = Release.named()
# The first page compiles libreeve. The second runs a benchmark at the lowest priority, which other work can starve.
LONG_PAGES = {"Examples/c", "explanation/performance.md"}
# Each command has its own deadline.
pytestmark = [pytest.mark.own_process, pytest.mark.seconds_max(3600)]


def marks_of(page):
    """A page that needs large programs belongs to the optional suite that installs them."""
    if "frameworks" in page.markers:
        return [pytest.mark.frameworks]
    if "genomics" in page.markers:
        return [pytest.mark.genomics, pytest.mark.needs("minimap2", "samtools", "bcftools")]
    return [pytest.mark.released, pytest.mark.long] if page.name in LONG_PAGES else [pytest.mark.released]


PAGES = [
    pytest.param(page, id=name.replace("/", "-"), marks=marks_of(page)) for name, page in all_pages(RELEASE).items()
]
NO_HISTORY = pytest.param(None, id="all", marks=[pytest.mark.released, pytest.mark.skip(reason=RELEASE.skip_reason)])


@pytest.mark.parametrize("page", PAGES or [NO_HISTORY])
def test_the_examples_work(page):
    if faults := run_page(RELEASE, page, read_exceptions()):
        pytest.fail("\n\n".join([f"{page.name} of {RELEASE.name}:", *faults]), pytrace=False)
