"""Renders the manual with MkDocs into the directory in the first argument. Scripts/docs calls this.

The pages are written to be read in the repository. This program copies them, and adds the parts that only the rendered
manual has: the navigation, a page for each command, and the pages of the repository that the manual links.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from html import unescape
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
MANUAL = ROOT / "Sources/Manual"
RECORDED_HELP = ROOT / "Tests/TidyTests/Help"
THEME = Path(__file__).resolve().parent / "theme"
LUNR = Path("/usr/share/javascript/lunr/lunr.min.js")

# Pages outside the manual that are rendered with it, and their paths there.
GUESTS = {
    ROOT / "CHANGELOG.md": "changelog.md",
    ROOT / "CONTRIBUTING.md": "contributing.md",
    ROOT / "Tests/ChaosTests/TrackRecord.md": "track-record.md",
}

# A code block, or a link. Matching the blocks keeps their content from being read as links.
CODE_OR_LINK = re.compile(r"^```.*?^```|(!?)\[([^\[\]]*)\]\(([^)#]*)(#[^)]*)?\)", re.S | re.M)


def copy_page(source, name, docs):
    """Copies a page to docs/name. Links to other files of the repository become their paths."""

    def relink(match):
        image, text, path, anchor = match.groups("")
        if not path or re.match(r"\w+:", path):
            return match[0]
        target = (source.parent / path).resolve()
        if not target.exists():
            sys.exit(f"docs: {source.relative_to(ROOT)} links to {path}, which doesn't exist")
        if target not in GUESTS and not target.is_relative_to(MANUAL):
            place = str(target.relative_to(ROOT))
            return f"`{place}`" if place.endswith(text.strip("`")) else f"{text} (`{place}` in the sources)"
        copy = docs / (GUESTS.get(target) or target.relative_to(MANUAL))
        return f"{image}[{text}]({os.path.relpath(copy, (docs / name).parent)}{anchor})"

    (docs / name).write_text(CODE_OR_LINK.sub(relink, source.read_text()))


def add_commands(docs):
    """Writes a page with the help of each command, and links it from the list of commands."""
    overview = docs / "reference/commands.md"
    text = overview.read_text()
    (docs / "reference/commands").mkdir()
    for command in sorted(file.stem for file in RECORDED_HELP.glob("*.txt") if "-" not in file.stem):
        title = "reeve" if command == "reeve" else f"reeve {command}"
        page = f"# {title}\n\n```text\n{(RECORDED_HELP / f'{command}.txt').read_text().strip()}\n```\n"
        for file in sorted(RECORDED_HELP.glob(f"{command}-*.txt")):
            page += f"\n## reeve {file.stem.replace('-', ' ', 1)}\n\n```text\n{file.read_text().strip()}\n```\n"
        (docs / f"reference/commands/{command}.md").write_text(page)
        text = text.replace(f"\n| `{command}` |", f"\n| [`{command}`](commands/{command}.md) |")
    overview.write_text(text)


def navigation(docs):
    """Reads the sections of the index. Each of their list items starts with the link to a page."""
    sections = []
    for section in (docs / "index.md").read_text().split("\n## ")[1:]:
        pages = [{title: path} for title, path in re.findall(r"^- \[([^\]]+)\]\(([^)#]+)\)", section, re.M)]
        if pages:
            sections.append({section.partition("\n")[0]: pages})
    return [{"Contents": "index.md"}, *sections]


def check_anchors(site):
    """Fails if a link names a missing heading. This version of MkDocs checks only the pages."""
    pages = {page.resolve(): page.read_text() for page in site.rglob("*.html")}
    broken = [
        f"docs: {page.relative_to(site)} links to {path}#{anchor}, which doesn't exist"
        for page, html in pages.items()
        for path, anchor in re.findall(r'<a [^>]*href="([^":#]*)#([^"]+)"', html)
        if f'id="{anchor}"' not in pages.get((page.parent / path).resolve() if path else page, "")
    ]
    if broken:
        sys.exit("\n".join(broken))


def add_search(site):
    """Turns the search index into a script, because browsers don't let local pages fetch files."""
    index = site / "search/search_index.json"
    sections = json.loads(index.read_text())["docs"]
    # The entry of a whole page repeats the text of its sections.
    titles = {entry["location"]: entry["title"] for entry in sections if "#" not in entry["location"]}
    entries = [
        {
            "url": entry["location"],
            "page": unescape(titles[entry["location"].partition("#")[0]]),
            "title": unescape(entry["title"]),
            "text": entry["text"],
        }
        for entry in sections
        if "#" in entry["location"]
    ]
    index.with_name("sections.js").write_text(f"const sections = {json.dumps(entries)};\n")
    index.unlink()
    shutil.copyfile(LUNR, site / "search/lunr.js")
    shutil.copyfile("/usr/share/doc/libjs-lunr/copyright", site / "search/lunr-copyright.txt")


def render(site, work):
    docs = work / "docs"
    shutil.copytree(MANUAL, docs)
    for page in MANUAL.rglob("*.md"):
        copy_page(page, page.relative_to(MANUAL), docs)
    for page, name in GUESTS.items():
        copy_page(page, name, docs)
    add_commands(docs)
    settings = {
        "site_name": "Reeve",
        "site_dir": str(site),
        "use_directory_urls": False,
        "theme": {"name": None, "custom_dir": str(THEME), "search_index_only": True},
        "markdown_extensions": ["sane_lists"],
        "nav": navigation(docs),
    }
    # JSON is valid YAML.
    (work / "mkdocs.yml").write_text(json.dumps(settings))
    build = subprocess.run(
        [sys.executable, "-m", "mkdocs", "build", "--strict"], cwd=work, capture_output=True, text=True
    )
    if build.returncode != 0:
        sys.exit(build.stdout + build.stderr)
    # A sitemap is useless without a public address.
    for sitemap in site.glob("sitemap.xml*"):
        sitemap.unlink()
    check_anchors(site)
    add_search(site)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as directory:
        render(Path(sys.argv[1]).resolve(), Path(directory))
