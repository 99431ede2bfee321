# The tests, for a copy of this repository on GitHub.
#
# This workflow passes actionlint, but it has not run on GitHub yet.
#
# Each job runs a command that also works on a developer's machine, in the Debian that the project
# is developed on.  The containers are privileged, because the tests make namespaces, mount file
# systems and boot systemd.
name: Tests

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * 0'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # The two long tiers run only on the schedule, or on request.  "make check-long" could outlast the
  # six hours that a job may take, so each of its stages gets a job.
  plan:
    runs-on: ubuntu-24.04
    outputs:
      commands: ${{ steps.list.outputs.commands }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          {
            printf 'make check-versions OPTIMIZE=1 VERSIONS=%s\n' 15 16 17 18
            echo .ci/run
            if [ "$GITHUB_EVENT_NAME" = schedule ] || [ "$GITHUB_EVENT_NAME" = workflow_dispatch ]; then
              echo make check-all OPTIMIZE=1
              script/dev/test/check_long.sh --list | sed 's/^/make check-long STAGES=/'
            fi
          } | jq --raw-input --null-input --raw-output '"commands=\([inputs])"' >>"$GITHUB_OUTPUT"

  test:
    name: ${{ matrix.command }}
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        command: ${{ fromJSON(needs.plan.outputs.commands) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: debian:12
      options: --privileged --init
    steps:
      # Without git, the checkout would have no history, from which the upgrade test builds the releases.
      - name: Install git and make
        run: |
          apt-get update
          apt-get install -y --no-install-recommends bzip2 ca-certificates git make
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Install micromamba, which brings the other versions of PostgreSQL
        uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # conda-forge's compiler would otherwise use its own C library, and not see Debian's headers.
      - name: Install GCC 16 and Node.js 26
        run: |
          micromamba create -y -p /opt/tools --override-channels -c conda-forge gcc_impl_linux-64=16 nodejs=26
          printf '#!/bin/sh\nexec /opt/tools/bin/x86_64-conda-linux-gnu-gcc --sysroot=/ "$@"\n' >/usr/local/bin/gcc
          chmod 755 /usr/local/bin/gcc
          ln -s gcc /usr/local/bin/cc
          ln -s /opt/tools/bin/node /opt/tools/bin/npm /usr/local/bin
      # The container's own root is an overlay, which cannot hold the overlays that tests make.
      - name: Give the tests a temporary directory in memory
        run: mount -t tmpfs -o mode=1777,size=12g tmpfs /tmp
      # Ubuntu's kernel denies an ordinary user the namespaces that many tests need.
      - name: Allow user namespaces
        run: echo 0 >/proc/sys/kernel/apparmor_restrict_unprivileged_userns
      - run: ${{ matrix.command }}
      - name: Keep the logs
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ strategy.job-index }}
          path: |
            tmp_check
            build/versions
          if-no-files-found: ignore
