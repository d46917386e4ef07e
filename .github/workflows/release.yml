# Builds the signed release of a version tag, and keeps it as an artifact. It publishes nothing.
# CONTRIBUTING.md lists the settings that this workflow needs, and says how far it has been tested.
name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']

permissions:
  contents: read

jobs:
  release:
    runs-on: ubuntu-24.04
    container: node:24-bookworm
    environment: release
    timeout-minutes: 60
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false

      - name: Check that the tag matches the version
        run: |
          version=$(node --print "require('./package.json').version")
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "The tag is $GITHUB_REF_NAME, but package.json has the version $version." >&2
            exit 1
          fi

      - name: Install the packaging tools and build
        run: |
          # The job runs as root, but the workspace belongs to the runner's user.
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          apt-get update
          apt-get install --yes --no-install-recommends apt-utils binutils-aarch64-linux-gnu \
            binutils-x86-64-linux-gnu createrepo-c gnupg rpm
          npm run build

      - name: Make and sign the release
        env:
          RELEASE_SIGNING_KEY: ${{ secrets.RELEASE_SIGNING_KEY }}
          RELEASE_URL: ${{ vars.RELEASE_URL }}
        run: |
          : "${RELEASE_SIGNING_KEY:?Set this secret in the environment named release.}"
          : "${RELEASE_URL:?Set this variable in the environment named release.}"
          GNUPGHOME=$(mktemp --directory)
          export GNUPGHOME
          trap 'gpgconf --kill gpg-agent; rm -rf "$GNUPGHOME"' EXIT
          gpg --batch --import <<<"$RELEASE_SIGNING_KEY"
          unset RELEASE_SIGNING_KEY
          key=$(gpg --with-colons --list-secret-keys | awk -F: '$1 == "fpr" && !n++ {print $10}')
          npm run release -- --key "$key" --url "$RELEASE_URL"

      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        with:
          name: understudy-${{ github.ref_name }}
          path: release/
          if-no-files-found: error
