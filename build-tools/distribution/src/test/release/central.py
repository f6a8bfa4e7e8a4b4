"""Checks a Maven repository against https://central.sonatype.org/publish/requirements, except for the signatures."""

import hashlib
import sys
from pathlib import Path
from xml.etree import ElementTree
from zipfile import ZipFile

INHERITED = (
    "description", "url", "licenses/license/name", "licenses/license/url", "developers/developer/name",
    "developers/developer/email", "scm/url", "scm/connection", "scm/developerConnection",
)
NAMESPACE = {"": "http://maven.apache.org/POM/4.0.0"}


def text(pom, path):
    return ElementTree.parse(pom).findtext(path, "", NAMESPACE)


def inherited_text(pom, path):
    parent, version = text(pom, "parent/artifactId"), text(pom, "parent/version")
    if text(pom, path) or not parent:
        return text(pom, path)
    return inherited_text(pom.parents[2] / parent / version / f"{parent}-{version}.pom", path)


def problems(pom):
    if inherited_text(pom, "version") != pom.parent.name or "SNAPSHOT" in pom.parent.name:
        yield "has no release version"
    if not text(pom, "name"):
        yield "lacks name"
    yield from (f"lacks {it}" for it in INHERITED if not inherited_text(pom, it))
    if text(pom, "packaging") != "pom":
        for suffix, content in ((".jar", ".class"), ("-sources.jar", ".java"), ("-javadoc.jar", ".html")):
            jar = pom.with_name(pom.stem + suffix)
            if not jar.exists() or not any(it.endswith(content) for it in ZipFile(jar).namelist()):
                yield f"lacks {jar.name} with {content} files"
    for file in (pom, *pom.parent.glob("*.jar")):
        for algorithm in ("md5", "sha1"):
            checksum = Path(f"{file}.{algorithm}")
            if not checksum.exists() or checksum.read_text() != hashlib.new(algorithm, file.read_bytes()).hexdigest():
                yield f"lacks a correct {checksum.name}"


if __name__ == "__main__":
    poms = sorted(Path(sys.argv[1]).rglob("*.pom"))
    found = [f"{pom.stem} {problem}" for pom in poms for problem in problems(pom)]
    if found or not poms:
        sys.exit("\n".join(found) or "the repository is empty")
    print(f"{len(poms)} artifacts have the files and descriptions that Maven Central requires")
