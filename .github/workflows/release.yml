# Publishes a tag of build-tools/release. docs/contributors/releasing.md lists the accounts and secrets that it needs.
# Each registry has its own job, so that a failed one can run again alone.
#
# A start by hand is a rehearsal. It makes and tests a release of the chosen branch with a temporary key, gets no secret,
# and publishes nothing.
name: release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+', 'v[0-9]+.[0-9]+.[0-9]+-rc[1-9]']
  workflow_dispatch:
    inputs:
      version:
        description: The version to rehearse. Empty means the first candidate for the version in pom.xml.
        type: string

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  # The commit of a tag only adds the version and the project's address to its parent, and has no run of its own.
  passed-ci:
    runs-on: ubuntu-24.04
    permissions:
      actions: read
      contents: read
    steps:
      - env:
          GH_TOKEN: ${{ github.token }}
        run: |
          commit=$GITHUB_SHA
          [ "$GITHUB_EVENT_NAME" != push ] || commit=$(gh api "repos/$GITHUB_REPOSITORY/commits/$commit" --jq '.parents[0].sha')
          runs="repos/$GITHUB_REPOSITORY/actions/workflows/ci.yml/runs?head_sha=$commit&event=push&status=success"
          passed=$(gh api "$runs" --jq .total_count)
          if [ "$passed" = 0 ]; then
            echo "::error::The workflow ci has not passed for commit $commit. Let it pass on main, and run this job again."
            exit 1
          fi

  build:
    needs: passed-ci
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Check that the POM has the version of the tag and the address of this repository
        if: github.event_name == 'push'
        run: |
          grep -F "<revision>${GITHUB_REF_NAME#v}</revision>" pom.xml
          grep -F "<url>$GITHUB_SERVER_URL/$GITHUB_REPOSITORY</url>" pom.xml
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: 25
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      # As root, because the installation test needs network namespaces and mounts.
      - name: Build the files and test their installation
        env:
          VERSION: ${{ inputs.version }}
        run: |
          sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" "HOLDFAST_REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" \
            "EVENT=$GITHUB_EVENT_NAME" "VERSION=$VERSION" bash -ec '
            . .ci/install-tools
            install_kubernetes
            install_for_release
            if [ "$EVENT" = push ]; then
              build-tools/release-files target/files
            else
              build-tools/distribution/src/test/release/make target/files "$VERSION"
            fi
            build-tools/distribution/src/test/release/check target/files checksums central maven wheel sdist npm go archive debian image chart'
          sudo chown -R "$USER" target/files
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: unsigned
          path: target/files

  # A library with a known advisory stops the release, unless .github/osv-scanner.toml says why it does not apply.
  advisories:
    needs: build
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: unsigned
          path: target/files
      # The scanner recognizes the format by the name of the file.
      - run: cp target/files/holdfast-*-sbom.json target/holdfast.cdx.json
      - uses: google/osv-scanner-action/osv-scanner-action@9a498708959aeaef5ef730655706c5a1df1edbc2 # v2.3.8
        with:
          scan-args: |-
            --config=.github/osv-scanner.toml
            --lockfile=target/holdfast.cdx.json

  # Each job that publishes needs this one, so a rehearsal ends here.
  sign:
    if: github.event_name == 'push'
    needs: [build, advisories]
    runs-on: ubuntu-24.04
    environment: release
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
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
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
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
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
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
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: signed
      # This action is not pinned to a commit yet: see docs/contributors/releasing.md.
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
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: signed
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          registry-url: https://registry.npmjs.org
      - run: npm publish ./npm/*.tgz --access public --tag ${{ contains(github.ref_name, '-rc') && 'next' || 'latest' }}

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
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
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
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: signed
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          options=()
          [[ $GITHUB_REF_NAME != *-rc* ]] || options=(--prerelease --latest=false)
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "Holdfast ${GITHUB_REF_NAME#v}" --generate-notes \
            "${options[@]}" holdfast* SHA256SUMS SHA256SUMS.asc signing-key.asc
