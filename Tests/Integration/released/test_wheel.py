"""Shows that the Python programs of pages import the released wheel, also on nodes."""

import pytest

from released.pages import parse_page
from released.release import Release
from released.runner import run_page

RELEASE = Release.named()
pytestmark = [
    pytest.mark.released,
    pytest.mark.seconds_max(3600),
    pytest.mark.skipif(not RELEASE.exists, reason=RELEASE.skip_reason),
]

PAGE = """
<!-- test: Python package -->

```python title="origin.py"
from reeve_scheduler import Client, ReeveExecutor

def origin():
    import reeve_scheduler
    return reeve_scheduler.__file__

print(origin())
with ReeveExecutor(max_workers=1) as pool:
    print(pool.submit(origin).result())
with Client() as client:
    job = client.wait(client.submit(["python3", "-c", "import reeve_scheduler; print(reeve_scheduler.__file__)"]))
    print(client.logs(job), end="")
```

```sh
$ python3 origin.py
{origin}
{origin}
{origin}
```
"""


def test_programs_workers_and_tasks_import_the_released_wheel():
    origin = f"…/released-wheels/{RELEASE.commit}-…/site-packages/reeve_scheduler/__init__.py"
    assert run_page(RELEASE, parse_page("origin", PAGE.format(origin=origin)), []) == []
