"""Tests the steps of the release command that need no build. The nightly part `release` runs the whole command."""

import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from modules import ROOT

URL = "https://git.invalid/test/holdfast"
UNPUBLISHED = r"published yet|None is published|Until a release|[1-9][.\d]{4,}-SNAPSHOT|mavenLocal|mvnw install|CHECKOUT/integrations"


class Release(unittest.TestCase):
    def setUp(self):
        self.copy = Path(self.enterContext(tempfile.TemporaryDirectory()))
        files = ["README.md", "CHANGELOG.md", "docs/*.md", "build-tools", "*/recipes-not-run.txt"]
        for file in subprocess.check_output(["git", "ls-files", *files], cwd=ROOT, text=True).splitlines():
            (self.copy / file).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / file, self.copy / file)

    def tool(self, name, *arguments):
        command = [self.copy / "build-tools" / name, *arguments]
        return subprocess.run(command, cwd=self.copy, check=False, capture_output=True, text=True)

    def describe(self, *arguments):
        run = self.tool("describe-release.py", *arguments)
        self.assertEqual((0, ""), (run.returncode, run.stderr))

    def manual(self):
        pages = [it for it in self.copy.rglob("*.md") if it.name != "releasing.md"]
        return "".join(it.read_text("utf-8") for it in pages)

    def test_the_manual_installs_each_published_release_and_no_snapshot(self):
        for version, of_python in (("7.7.7-rc1", "7.7.7rc1"), ("7.7.7", "7.7.7")):
            self.describe("install", version, URL)

            manual = self.manual()
            self.assertEqual([], re.findall(f".*(?:{UNPUBLISHED}).*", manual))
            for recipe in (f"VERSION={version} ", f"<version>{version}<", f"=={of_python}`", f"@{version}`", f"@v{version}\n"):
                self.assertTrue(recipe in manual, recipe)
        self.assertEqual([], re.findall(r".*7\.7\.7-?rc1.*", manual))

    def test_the_first_publication_writes_the_names_of_the_packages(self):
        if "VERSION=X.Y.Z " not in self.manual():
            self.skipTest("the names are published")
        (self.copy / "build-tools/package-names").write_text("MAVEN_GROUP=org.other\nPYPI_NAME=other\nNPM_NAME=@other/locks\n")

        self.describe("install", "7.7.7", URL)

        manual = self.manual()
        self.assertEqual([], re.findall(r".*(?:io\.holdfast[:<]|holdfast-client).*", manual))
        for recipe in ("org.other:lock-client", "pip install other==7.7.7", "npm install holdfast@npm:@other/locks@7.7.7"):
            self.assertTrue(recipe in manual, recipe)

    def test_the_upgrade_tests_start_from_a_new_release_but_not_from_a_candidate(self):
        self.describe("list", "7.7.7")
        self.describe("list", "7.8.0-rc1")

        run = self.tool("last-release", "commit")

        self.assertEqual(3, run.returncode)
        self.assertIn("lacks version 7.7.7 (v7.7.7)", run.stderr)
        self.assertIn("## Unreleased\n\n## 7.7.7\n", (self.copy / "CHANGELOG.md").read_text("utf-8"))

    def test_wrong_versions_are_refused(self):
        for version, following, error in (
            ("1.0.0rc1", "1.0.0-SNAPSHOT", "VERSION must"),
            ("1.0.0-rc10", "1.0.0-SNAPSHOT", "VERSION must"),
            ("1.0.0", "1.0.0-SNAPSHOT", "must be higher"),
            ("1.0.0-rc1", "0.9.0-SNAPSHOT", "must be higher"),
        ):
            self.assertIn(error, self.tool("release", version, following).stderr)


if __name__ == "__main__":
    unittest.main()
