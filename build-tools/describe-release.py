#!/usr/bin/env python3
"""Makes the README and the manual describe a release. build-tools/release runs it in the root of a checkout.

Usage: describe-release.py list VERSION          adds the release to the table of versions and the changelog
       describe-release.py install VERSION URL   makes the recipes install it from the registries and from URL
"""

import re
import sys
from pathlib import Path

NAMES = dict(re.findall(r"^(\w+)=(.+)$", Path("build-tools/package-names").read_text("utf-8"), re.MULTILINE))
START = "docs/developers/getting-started.md"
DOWNLOADS = ("README.md", "docs/operators/installation.md")
ARCHIVE = """A release needs Java 25 or newer, and no checkout. Afterwards, type `holdfast` in place of `./holdfast`:

```
VERSION=X PROJECT_URL=X
curl -fsSL $PROJECT_URL/releases/download/v$VERSION/holdfast-$VERSION.tar.gz | tar -xz
export PATH="$PWD/holdfast-$VERSION/bin:$PATH"
holdfast make-caches
```"""


def replace(file: str, pattern: str, new: str) -> None:
    text, count = re.subn(pattern, new, Path(file).read_text("utf-8"), flags=re.MULTILINE)
    if count == 0:
        sys.exit(f"release: {file} no longer contains /{pattern}/; update build-tools/describe-release.py")
    Path(file).write_text(text, "utf-8")


def list_version(version: str) -> None:
    row = r"^\| the next one \| the present code \| (\d+) \|$"
    replace("docs/compatibility.md", row, rf"| {version} | `v{version}` | \1 |\n\g<0>")
    if "-rc" not in version:
        replace("CHANGELOG.md", r"^## Unreleased$", rf"\g<0>\n\n## {version}")


def rename_packages() -> None:
    for page in (Path("README.md"), *Path("docs").rglob("*.md"), *Path("integrations").glob("*/README.md")):
        text = re.sub(r"io\.holdfast(?=:|</groupId>)", NAMES["MAVEN_GROUP"], page.read_text("utf-8"))
        text = re.sub(r"(?<=[` ])holdfast-client(?=`)", NAMES["PYPI_NAME"], text)
        page.write_text(text.replace("`holdfast` for npm", f"`{NAMES['NPM_NAME']}` for npm"), "utf-8")


def remove_builds_from_checkout(url: str) -> None:
    """Runs at the first publication. Each new command gets the version X, which set_versions replaces."""
    replace("README.md", r"^No release is published yet.*\n\n```\n\./install\n```", ARCHIVE)
    for page in ("docs/operators/installation.md", "docs/compatibility.md", "docs/contributors/releasing.md"):
        replace(page, r"^No release is published yet.*\n\n", "")

    build = r"\n\n```\n\./mvnw install .*\n```\n\n"
    replace(START, rf"^Until a release is .*{build}For a shared repository, .*? Then make", "Make")
    replace(START, r"the repositories `mavenLocal\(\)` and `mavenCentral\(\)`,", "the repository `mavenCentral()`")
    replace("docs/developers/spring.md", rf"^Unless you use a \[published release\].*{build}", "")
    replace("docs/developers/java-client.md", r" From a checkout, install it with `[^`]*`\.", "")
    not_run = "tests/acceptance-tests/src/test/resources/recipes-not-run.txt"
    replace(not_run, r"\| \./install \|.*", "| VERSION= | downloads a release; the nightly part `release` runs it")
    replace(not_run, r"^.*\| \./mvnw install \|.*\n", "")

    pip = f"`pip install {NAMES['PYPI_NAME']}==X`"
    replace(START, r"`pip install \./integrations/python`", pip)
    replace("docs/developers/python.md", r"Install it from a checkout with .*? `pip install [\w.-]+`", f"Install it with {pip}")

    # With an alias, programs import "holdfast" whatever the name in the registry is.
    alias = "" if NAMES["NPM_NAME"] == "holdfast" else "holdfast@npm:"
    npm = f"`npm install {alias}{NAMES['NPM_NAME']}@X`"
    replace(START, "`npm install CHECKOUT/integrations/node`", npm)
    replace("docs/developers/node.md", r"`npm install CHECKOUT/integrations/node`.*? needs no checkout", npm)

    module = re.sub(r":\d+", "", url.removeprefix("https://")) + "/integrations/go"
    go = "docs/developers/go.md"
    replace(go, r"^In a checkout, the module is named `holdfast`\. Add it", "Add the module")
    replace(go, r"^go mod edit .*", f"go get {module}@vX")
    replace(go, r"^Then import `holdfast`, .*", "Then import this path, which is the package `holdfast`. Below it are "
            "the packages `guard` and `holdfasttest`.")
    replace(not_run, r"\| go mod edit \|.*", "| go get | downloads a release")


def set_versions(version: str, url: str) -> None:
    for page in DOWNLOADS:
        replace(page, r"^VERSION=.* PROJECT_URL=.*", f"VERSION={version} PROJECT_URL={url}")
    for page in (START, "docs/developers/spring.md"):
        artifact = r"(?:lock-client|holdfast-spring-boot-starter)(?::|</artifactId>\s+<version>)"
        replace(page, rf"({artifact})[^<']+", rf"\g<1>{version}")
    for page in (START, "docs/developers/python.md"):
        replace(page, rf"(`pip install {re.escape(NAMES['PYPI_NAME'])}==)[^`]+", rf"\g<1>{version.replace('-rc', 'rc')}")
    for page in (START, "docs/developers/node.md"):
        replace(page, r"(`npm install holdfast\S*@)[^`@]+(?=`)", rf"\g<1>{version}")
    replace("docs/developers/go.md", r"^(go get \S+/integrations/go@v).*", rf"\g<1>{version}")


def install(version: str, url: str) -> None:
    if "No release is published yet" in Path("README.md").read_text("utf-8"):
        rename_packages()
        remove_builds_from_checkout(url)
    set_versions(version, url)


if __name__ == "__main__":
    if sys.argv[1:2] == ["list"] and len(sys.argv) == 3:
        list_version(sys.argv[2])
    elif sys.argv[1:2] == ["install"] and len(sys.argv) == 4:
        install(*sys.argv[2:])
    else:
        sys.exit(__doc__)
