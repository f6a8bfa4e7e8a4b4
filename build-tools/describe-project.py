#!/usr/bin/env python3
"""Writes the project's address and maintainers into the descriptions of all packages. build-tools/release runs it.

Usage, in the root of a checkout: describe-project.py URL 'NAME <EMAIL>, ...'
"""

import json
import re
import sys
from pathlib import Path
from typing import NoReturn
from xml.sax.saxutils import escape

Maintainers = list[dict[str, str]]


def fail(problem: str) -> NoReturn:
    print(f"release: {problem}", file=sys.stderr)
    sys.exit(2)


def parse_maintainer(text: str) -> dict[str, str]:
    match = re.fullmatch(r"(?P<name>[^<>\n]+?) *<(?P<email>[^<>@\s]+@[^<>@\s]+)>", text.strip())
    if not match:
        fail(f"HOLDFAST_MAINTAINERS must look like 'NAME <EMAIL>, NAME <EMAIL>', but contains '{text}'")
    return match.groupdict()


def quoted(value: object) -> str:
    """Returns JSON, which is also valid YAML, and valid TOML if the value is a string."""
    return json.dumps(value, ensure_ascii=False)


def replace(file: str, old: str, new: str) -> None:
    text = Path(file).read_text("utf-8")
    if old not in text:
        fail(f"{file} no longer contains {old!r}; update build-tools/describe-project.py")
    Path(file).write_text(text.replace(old, new, 1), "utf-8")


def insert_after(file: str, place: str, text: str) -> None:
    replace(file, place, place + text)


def describe_pom(file: str, url: str, maintainers: Maintainers) -> None:
    developers = "".join(
        f"    <developer><name>{escape(it['name'])}</name><email>{escape(it['email'])}</email></developer>\n"
        for it in maintainers
    )
    # Without these attributes, Maven appends the name of each module to the addresses.
    insert_after(file, "<project ", 'child.project.url.inherit.append.path="false" ')
    insert_after(
        file,
        "</licenses>\n",
        f"""  <url>{url}</url>
  <scm child.scm.url.inherit.append.path="false" child.scm.connection.inherit.append.path="false"
    child.scm.developerConnection.inherit.append.path="false">
    <url>{url}</url>
    <connection>scm:git:{url}.git</connection>
    <developerConnection>scm:git:{url}.git</developerConnection>
  </scm>
  <developers>
{developers}  </developers>
""",
    )


def name_go_module(url: str) -> None:
    """Replaces the name that the module has in a checkout with the path at which `go get` finds it, which has no port."""
    path = re.sub(r":\d+", "", url.removeprefix("https://")) + "/integrations/go"
    folder = Path("integrations/go")
    replace(f"{folder}/go.mod", "module holdfast\n", f"module {path}\n")
    for place in (" v", " =>"):
        replace(f"{folder}/tests/go.mod", f"\tholdfast{place}", f"\t{path}{place}")
        replace(f"{folder}/otelholdfast/go.mod", f"holdfast{place}", f"{path}{place}")
    replace(f"{folder}/otelholdfast/go.mod", "module holdfast/", f"module {path}/")
    for file in folder.glob("**/*.go"):
        text = re.sub(r'^(\t|import )"holdfast(/[\w/]+)?"$', rf'\1"{path}\2"', file.read_text("utf-8"), flags=re.MULTILINE)
        file.write_text(text, "utf-8")


def main(url: str, names: str) -> None:
    if not re.fullmatch(r"https://[\w.:-]+(/[\w.-]+)+", url) or url.endswith(".git"):
        fail(f"HOLDFAST_PROJECT_URL must look like https://HOST/OWNER/REPOSITORY, without '.git', but is '{url}'")
    maintainers = [parse_maintainer(it) for it in names.split(",")]

    describe_pom("pom.xml", url, maintainers)
    describe_pom("build-tools/bom/pom.xml", url, maintainers)
    tables = ", ".join(f"{{ name = {quoted(it['name'])}, email = {quoted(it['email'])} }}" for it in maintainers)
    insert_after(
        "integrations/python/pyproject.toml",
        'readme = "README.md"\n',
        f'urls = {{ Homepage = "{url}" }}\nmaintainers = [{tables}]\n',
    )
    fields = {"homepage": url, "repository": {"type": "git", "url": f"git+{url}.git"}, "contributors": maintainers}
    insert_after(
        "integrations/node/package.json",
        '"license": "Apache-2.0",\n',
        "".join(f'  "{key}": {quoted(value)},\n' for key, value in fields.items()),
    )
    name_go_module(url)
    insert_after(
        "config/helm/holdfast/Chart.yaml", "type: application\n", f"home: {url}\nmaintainers: {quoted(maintainers)}\n"
    )
    # A Debian package has only one maintainer.
    replace(
        "build-tools/distribution/src/main/deb/DEBIAN/control",
        "Maintainer: The Holdfast developers\n",
        f"Maintainer: {maintainers[0]['name']} <{maintainers[0]['email']}>\nHomepage: {url}\n",
    )


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
