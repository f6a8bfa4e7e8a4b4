# Publishes a tag of build-tools/release. docs/contributors/releasing.md lists the accounts and secrets that it needs.
# Each registry has its own job, so that a failed one can run again alone.
name: release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Check that the POM has the version of the tag and the address of this repository
        run: |
          grep -F "<revision>${GITHUB_REF_NAME#v}</revision>" pom.xml
          grep -F "<url>$GITHUB_SERVER_URL/$GITHUB_REPOSITORY</url>" pom.xml
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      - uses: mamba-org/setup-micromamba@v2
      # As root, because the installation test needs network namespaces and mounts.
      - name: Build the files and test their installation
        run: |
          sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" "HOLDFAST_REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" bash -ec '
            . .ci/install-tools
            install_kubernetes
            install_for_release
            build-tools/release-files target/files
            distribution/src/test/release/check target/files checksums central maven wheel sdist npm go archive debian image chart'
          sudo chown -R "$USER" target/files
      - uses: actions/upload-artifact@v4
        with:
          name: unsigned
          path: target/files

  # A library with a known advisory stops the release, unless .github/osv-scanner.toml says why it does not apply.
  advisories:
    needs: build
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          name: unsigned
          path: target/files
      # The scanner recognizes the format by the name of the file.
      - run: cp target/files/holdfast-*-sbom.json target/holdfast.cdx.json
      - uses: google/osv-scanner-action/osv-scanner-action@v2.3.8
        with:
          scan-args: |-
            --config=.github/osv-scanner.toml
            --lockfile=target/holdfast.cdx.json

  sign:
    needs: [build, advisories]
    runs-on: ubuntu-24.04
    environment: release
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          name: unsigned
          path: target/files
      - env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
          HOLDFAST_SIGNING_PASSPHRASE: ${{ secrets.SIGNING_PASSPHRASE }}
        run: |
          gpg --batch --import <<<"$SIGNING_KEY"
          key=$(gpg --list-secret-keys --with-colons | awk -F: '$1 == "sec" { print $5 }')
          build-tools/sign-release target/files "$key"
      - uses: actions/upload-artifact@v4
        with:
          name: signed
          path: target/files

  # The other registries wait for this one, because it has the strictest rules.
  maven-central:
    needs: sign
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    environment: release
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: signed
      - env:
          CREDENTIALS: ${{ secrets.CENTRAL_USERNAME }}:${{ secrets.CENTRAL_PASSWORD }}
          API: https://central.sonatype.com/api/v1/publisher
        run: |
          post() { curl -fsS -X POST -H "Authorization: Bearer $(printf %s "$CREDENTIALS" | base64 -w 0)" "$@"; }
          id=$(post --form bundle=@maven-central.zip "$API/upload?publishingType=AUTOMATIC&name=holdfast-$GITHUB_REF_NAME")
          while sleep 10; do
            state=$(post --retry 5 "$API/status?id=$id" | tee status.json | jq -r .deploymentState)
            case $state in
              PENDING | VALIDATING | VALIDATED) ;;
              PUBLISHING | PUBLISHED) break ;;
              *) jq . status.json && exit 1 ;;
            esac
          done

  pypi:
    needs: maven-central
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: signed
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          packages-dir: python
          skip-existing: true

  npm:
    needs: maven-central
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: signed
      - uses: actions/setup-node@v4
        with:
          node-version: 24 # trusted publishing needs npm 11.5.1 or newer
          registry-url: https://registry.npmjs.org
      - run: npm publish ./npm/*.tgz

  # Go finds a module in a folder of a repository by a tag that begins with this folder.
  go:
    needs: maven-central
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      contents: write
    steps:
      - env:
          GH_TOKEN: ${{ github.token }}
        run: gh api "repos/$GITHUB_REPOSITORY/git/refs" -f "ref=refs/tags/integrations/go/$GITHUB_REF_NAME" -f "sha=$GITHUB_SHA"

  image-and-chart:
    needs: maven-central
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      packages: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: signed
      - env:
          TOKEN: ${{ github.token }}
        run: |
          version=${GITHUB_REF_NAME#v} registry=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}
          skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          skopeo copy "oci-archive:holdfast-$version-image.tar" "docker://$registry/holdfast:$version"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          helm push "holdfast-$version.tgz" "oci://$registry/charts"

  downloads:
    needs: image-and-chart
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: signed
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "Holdfast ${GITHUB_REF_NAME#v}" --generate-notes \
            holdfast* SHA256SUMS SHA256SUMS.asc signing-key.asc
