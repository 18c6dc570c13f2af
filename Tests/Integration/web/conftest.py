"""Each test of the web page runs briefly in the suite `browser`, and thoroughly in both browsers of the suite `screens`."""

import pytest
from browser import AXE, FIREFOX, WIDTHS, Browser

mark = pytest.mark
DRIVERS = [
    pytest.param("brief", marks=[mark.browser, mark.needs("chromedriver")]),
    pytest.param("chromium", marks=[mark.screens, mark.needs("chromedriver", AXE)]),
    pytest.param("firefox", marks=[mark.screens, mark.needs(FIREFOX / "geckodriver", AXE)]),
]


@pytest.fixture(scope="module", params=DRIVERS)
def driver(request):
    """A browser without a login."""
    with Browser() if request.param == "brief" else Browser(request.param, is_thorough=True) as browser:
        yield browser


@pytest.fixture(scope="module")
def logged_in(driver, api_cluster):
    driver.log_in(api_cluster.reeve("ui", "--print"))
    return driver


@pytest.fixture
def browser(logged_in):
    """A browser in which the operator of `api_cluster` is logged in. An error in its console fails the test."""
    yield logged_in
    logged_in.resize(WIDTHS[-1])
    assert logged_in.errors() == []
