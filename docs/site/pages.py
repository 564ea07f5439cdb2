"""Usage: pages.py DIRECTORY

Collects the input of mdBook: the README, everything that can be reached from it through links, and the navigation (SUMMARY.md).
A link to a source file or a directory works on GitHub, so the site gets a page for its target. docs/site/build checks the links afterwards.
"""

import re
import subprocess
import sys
from os.path import dirname, join, normpath, relpath
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
INDEX = "docs/README.md"
DECISIONS = "docs/decisions/README.md"
LINK = re.compile(r"(?<=\]\()(?!\w+:)[^)#\s]+")  # the path of a relative link, without its anchor


def repository_paths():
    """Returns the files that Git doesn't ignore, and their directories."""
    output = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=ROOT, text=True)
    files = [Path(name) for name in output.split("\0") if (ROOT / name).is_file()]
    return {path.as_posix() for file in files for path in (file, *file.parents[:-1])}


def read(path):
    return (ROOT / path).read_text(encoding="utf-8")


def target(page, link):
    return normpath(join(dirname(page), link))


def is_asset(path):
    return path.endswith(".svg") or ((ROOT / path).is_file() and b"\0" in (ROOT / path).read_bytes())


def site_path(path):
    return path if path.endswith(".md") or is_asset(path) else f"source/{path}.md"


def convert(path, known):
    """Returns the content for a path of the repository, and the paths to which it links."""
    targets = []

    def link_to(other):
        if other not in known:
            sys.exit(f"site: {path} links to {other}, which isn't in the repository")
        targets.append(other)
        return relpath(site_path(other), dirname(site_path(path)) or ".")

    if is_asset(path):
        return (ROOT / path).read_bytes(), targets
    if path.endswith(".md"):
        return LINK.sub(lambda link: link_to(target(path, link[0])), read(path)).encode(), targets
    if (ROOT / path).is_dir():
        body = "\n".join(f"- [`{Path(child).name}`]({link_to(child)})" for child in sorted(known) if dirname(child) == path)
    else:
        fence = "`" * 10  # longer than any fence in the file
        body = f"{fence}{Path(path).suffix.lstrip('.')}\n{read(path).rstrip()}\n{fence}"
    return f"# {Path(path).name}\n\nIn the repository: `{path}`\n\n{body}\n".encode(), targets


def summary(pages, has_javadoc):
    """Returns the navigation, which follows the headings and links of the index. mdBook renders only the pages that it lists."""
    lines, unplaced = [], set(pages)

    def add(path, depth):
        if path in unplaced:
            unplaced.remove(path)
            title = read(path).partition("\n")[0].lstrip("# ") if path.endswith(".md") else Path(path).name
            lines.append(f"{'  ' * depth}- [{title}]({site_path(path)})")

    def add_index(index, base):
        depth = base
        for line in read(index).splitlines():
            if line.startswith("##"):
                marks, _, heading = line.partition(" ")
                depth = base + len(marks) - 1
                lines.append(f"{'  ' * (depth - 1)}- [{heading}]()")
            for path in (target(index, link) for link in LINK.findall(line)):
                add(path, depth)
                if path == DECISIONS:
                    add_index(path, depth + 1)

    add("README.md", 0)
    add(INDEX, 0)
    if has_javadoc:
        lines.append("- [Javadoc](javadoc/index.md)")
    add_index(INDEX, 0)
    lines.append("  - [Linked files]()")  # in the last section, where it starts folded
    for path in sorted(unplaced):
        add(path, 2)
    return "\n".join(lines) + "\n"


def main(output):
    known, pending, seen = repository_paths(), ["README.md", INDEX], set()
    while pending:
        path = pending.pop()
        if path not in seen:
            seen.add(path)
            content, targets = convert(path, known)
            file = output / site_path(path)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(content)
            pending += targets
    for path in sorted(known - seen):
        if path.startswith("docs/") and path.endswith(".md"):
            sys.exit(f"site: no page links to {path}; add it to {INDEX}")
    pages = [path for path in seen if not is_asset(path)]
    (output / "SUMMARY.md").write_text(summary(pages, (output / "javadoc").exists()), encoding="utf-8")


main(Path(sys.argv[1]))
