# Runs the gate, `.ci/run`. CONTRIBUTING.md says how far this workflow has been tested.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  gate:
    # The gate needs a whole virtual machine, because it creates namespaces, cgroups and loop
    # devices. Do not use a permanent runner, because a pull request gets root on it.
    runs-on: ubuntu-24.04
    # The gate needs less than an hour on two cores.
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          # The upgrade test builds the previous release from the history.
          fetch-depth: 0
          persist-credentials: false

      # Hosted runners have Ubuntu, so Debian 12 runs in a privileged container. It shares /dev to
      # see new loop devices. The clean root is on a volume, because it is the lower layer of an
      # overlay mount. The checkout is copied so that it belongs to root, as Git requires.
      - name: Run the gate as root on Debian 12
        run: |
          docker run --rm --init --privileged \
            --volume /dev:/dev \
            --volume /var/cache/understudy-clean-root \
            --volume /var/cache/understudy-tests \
            --volume "$GITHUB_WORKSPACE:/checkout:ro" \
            node:24-bookworm \
            sh -ec 'cp -R /checkout /project; exec /project/.ci/run'
