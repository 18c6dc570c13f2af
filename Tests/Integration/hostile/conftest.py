"""Each module has `pytestmark = [pytest.mark.hostile, pytest.mark.isolated]`, and attacks within `with site.attack(NAME)`."""

import pytest
from hostile.strangers import Site


@pytest.fixture(scope="module")
def site(request):
    """A module can set UP_OPTIONS for `reeve up`. To prepare the machine first, call `Site` and `open` yourself."""
    return Site().open(*getattr(request.module, "UP_OPTIONS", []))
