"""Hooks for MkDocs. The pages are written to be read in the repository, and these hooks adapt them for a browser."""

import json
import os
import re
import shutil
from html import escape
from importlib.metadata import distribution
from pathlib import Path

from mkdocs.exceptions import PluginError
from mkdocs.structure.files import File
from pygments import highlight
from pygments.formatters import HtmlFormatter
from pygments.lexers import BashLexer

ROOT = Path(__file__).resolve().parents[2]
MANUAL = ROOT / "Sources/Manual"
RECORDED_HELP = ROOT / "Tests/TidyTests/Help"
COMMANDS = sorted(file.stem for file in RECORDED_HELP.glob("*.txt") if "-" not in file.stem)

# Pages outside the manual that are rendered with it, and their paths there.
GUESTS = {
    ROOT / "CHANGELOG.md": "changelog.md",
    ROOT / "CONTRIBUTING.md": "contributing.md",
    ROOT / "Examples/README.md": "examples.md",
    ROOT / "Tests/KnownFaults.md": "known-faults.md",
}

# A code block, or a link. Matching the blocks keeps their content from being read as links.
CODE_OR_LINK = re.compile(r"^```.*?^```|(!?)\[([^\[\]]*)\]\(([^)#]*)(#[^)]*)?\)", re.S | re.M)


def relinked(markdown, name):
    """Adapts the links of the page with this path. Links to files that aren't rendered become their paths."""
    source = next((file for file in GUESTS if GUESTS[file] == name), MANUAL / name)

    def relink(match):
        image, text, path, anchor = match.groups("")
        if not path or re.match(r"\w+:", path):
            return match[0]
        target = (source.parent / path).resolve()
        if not target.exists():
            raise PluginError(f"{source.relative_to(ROOT)} links to {path}, which doesn't exist")
        if target not in GUESTS and not target.is_relative_to(MANUAL):
            place = str(target.relative_to(ROOT))
            return f"`{place}`" if place.endswith(text.strip("`")) else f"{text} (`{place}` in the sources)"
        return f"{image}[{text}]({os.path.relpath(MANUAL / GUESTS.get(target, target), (MANUAL / name).parent)}{anchor})"

    return CODE_OR_LINK.sub(relink, markdown)


def format_session(source, *_, **__):
    """Colours the commands of a block that is marked `sh`. Its copy button gives only them, without prompts."""
    commands, html = [], ""
    for line in source.splitlines():
        if line.startswith("$ "):
            commands.append(escape(line[2:]))
            html += '<span class="gp">$ </span>' + highlight(line[2:], BashLexer(), HtmlFormatter(nowrap=True))
        else:
            html += f'<span class="go">{escape(line)}</span>\n'
    copy = f' data-copy="{"&#10;".join(commands)}"' if commands else ""
    return f'<div class="highlight"{copy}><pre><code>{html}</code></pre></div>'


def on_config(config):
    config.mdx_configs["pymdownx.superfences"] = {"custom_fences": [{"name": "sh", "class": "", "format": format_session}]}
    # Each list item in a section of the index starts with the link to a page.
    config.nav = [{"Contents": "index.md"}]
    for section in relinked((MANUAL / "index.md").read_text(), "index.md").split("\n## ")[1:]:
        pages = [{title: path} for title, path in re.findall(r"^- \[([^\]]+)\]\(([^)#]+)\)", section, re.M)]
        config.nav.append({section.partition("\n")[0]: pages})


def on_files(files, config):
    """Adds the pages from outside the manual, and a page with the help of each command."""
    for source, name in GUESTS.items():
        files.append(File.generated(config, name, content=source.read_text()))
    for command in COMMANDS:
        title = "reeve" if command == "reeve" else f"reeve {command}"
        page = f"# {title}\n\n```text\n{(RECORDED_HELP / f'{command}.txt').read_text().strip()}\n```\n"
        for file in sorted(RECORDED_HELP.glob(f"{command}-*.txt")):
            page += f"\n## reeve {file.stem.replace('-', ' ', 1)}\n\n```text\n{file.read_text().strip()}\n```\n"
        files.append(File.generated(config, f"reference/commands/{command}.md", content=page))


def on_page_markdown(markdown, page, **_):
    markdown = relinked(markdown, page.file.src_uri)
    if page.file.src_uri == "reference/commands.md":
        markdown = re.sub(rf"\n\| `({'|'.join(COMMANDS)})` \|", r"\n| [`\1`](commands/\1.md) |", markdown)
    return markdown


def on_post_page(html, **_):
    """Removes the indentation and the empty lines of the theme's templates, to keep the packages small."""
    return re.sub(r"(<pre.*?</pre>)|\n\s+", lambda match: match[1] or "\n", html, flags=re.S)


def on_post_build(config):
    site = Path(config.site_dir)
    # Browsers don't start the worker of the search from a local file, but they do from a blob.
    [worker] = site.glob("assets/javascripts/workers/search.*.js")
    blob = f"URL.createObjectURL(new Blob([{json.dumps(worker.read_text())}]))"
    (site / "search/iframe-worker.js").write_text(f"Worker = class extends Worker {{ constructor() {{ super({blob}) }} }}\n")
    # These files are for other languages, for debuggers and for public web servers.
    shutil.rmtree(site / "assets/javascripts/lunr")
    for file in [*site.rglob("*.map"), *site.glob("sitemap.xml*"), site / "404.html"]:
        file.unlink()
    theme = distribution("mkdocs-material")
    (site / "assets/theme-licence.txt").write_text(theme.read_text("licenses/LICENSE"))
    shutil.copyfile(theme.locate_file("material/templates/.icons/material/LICENSE"), site / "assets/icons-licence.txt")
