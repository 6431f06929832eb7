# A tag such as v0.6.0 publishes the packages as a GitHub release, and the image and the chart in GitHub's registry.
name: release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    container: debian:12
    timeout-minutes: 300
    steps:
      # Without git the checkout has no commit, whose time the packages carry.
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates git python3
      - uses: actions/checkout@v4
      # With it, tools/test and tools/release install the compilers and the other tools that are too old in Debian 12.
      - uses: mamba-org/setup-micromamba@v2
        with: {init-shell: none}
      - run: git config --global --add safe.directory "$PWD"
      # Nothing is published unless this job succeeds.
      - run: tools/test --no-skips
      - shell: bash
        run: |
          tools/release "${GITHUB_REF_NAME#v}" --architecture x86_64 --architecture aarch64 \
            --registry "ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" --out build/packages/all
      - uses: actions/upload-artifact@v4
        with: {name: packages, path: build/packages/all}

  publish:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/download-artifact@v4
        with: {name: packages}
      - name: Publish the image and the chart
        run: |
          version=${GITHUB_REF_NAME#v} registry=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}
          image=$registry/aurora:$version
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for architecture in x86_64 aarch64; do
            skopeo copy "oci-archive:aurora-$version-$architecture.oci.tar" "docker://$image-$architecture"
          done
          docker buildx imagetools create --tag "$image" "$image-x86_64" "$image-aarch64"
          helm push "aurora-$version.tgz" "oci://$registry/charts"
      - name: Publish the packages
        run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes ./*
