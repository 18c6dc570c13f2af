"""Checks that each expectation and exception names an example, and each exception an entry of the changelog."""

import pytest
from support import REPOSITORY

from released.amendments import AllowedBreak, read_exceptions, read_expectations
from released.pages import all_pages
from released.release import Release

pytestmark = pytest.mark.released

CHANGELOG = """# Changelog

## 0.3.0 (not published yet)

- **Fewer codes.** A rejection exits with 1.

### Shorter names

## 0.2.0

- **One table** lists all jobs. Longer names are cut.
"""


@pytest.mark.skipif(not Release.first().exists, reason=Release.first().skip_reason)
def test_each_entry_names_an_example():
    pages = all_pages(Release.first())
    examples = [(name, example) for name, page in pages.items() for example in page.examples]
    entries = [*read_expectations(), *read_exceptions()]
    assert [entry for entry in entries if not any(entry.names(*example) for example in examples)] == []


def test_each_exception_names_its_entry_in_the_changelog():
    changelog = (REPOSITORY / "CHANGELOG.md").read_text()
    assert [exception for exception in read_exceptions() if not exception.is_in_changelog(changelog)] == []


@pytest.mark.parametrize(
    ("version", "title", "is_found"),
    [
        ("0.3.0", "Fewer codes", True),
        ("0.3.0", "Shorter names", True),
        ("0.2.0", "One table", True),
        ("0.2.0", "Fewer codes", False),
        ("0.2.0", "Longer names", False),
        ("0.4.0", "One table", False),
    ],
)
def test_an_entry_is_a_title_in_the_section_of_its_version(version, title, is_found):
    assert AllowedBreak("page", "true", version=version, changelog=title).is_in_changelog(CHANGELOG) == is_found
