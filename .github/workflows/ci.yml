name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

# Both jobs run as root in Debian, whose packages the scripts install. The fault tests need
# namespaces and /dev/fuse, and the tests of upgrades need the releases' commits.
jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container: &container
      image: golang:1.26-bookworm
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        part: [lint, wheel, go-cmd, go-host, go-other]
    steps:
      - &checkout
        uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - &trust
        run: git config --global --add safe.directory '*'
      - &node
        uses: actions/setup-node@v4
        with:
          node-version: 20
      - &mamba
        uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: tests
          create-args: python=3.12 pip
          init-shell: none
      # Each part compiles other packages, and only the first job to save a key is kept.
      - uses: actions/cache@v4
        with:
          key: go-${{ matrix.part }}-${{ hashFiles('go.sum', 'Makefile', '.golangci.yml', '.ci/tools.txt') }}
          path: |
            ~/.cache/go-build
            ~/.cache/cerberus-lint/cache
      - run: .ci/run ${{ matrix.part }}

  release:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container: *container
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18]
    steps:
      - *checkout
      - *trust
      - *node
      - name: Install Debian's packages
        run: |
          apt-get -qq update
          apt-get -qq install -y --no-install-recommends binutils-aarch64-linux-gnu bzip2 \
            chromium-headless-shell clang debootstrap fonts-noto-cjk fuse3 iproute2 jq lld nftables \
            prometheus python3-venv qemu-user qemu-user-static redis-server valgrind \
            rpm runc skopeo systemd-container umoci
      - *mamba
      - name: Install Rust and the Python packages
        run: |
          make rust
          micromamba run -n tests python -m venv bin/python-env
          bin/python-env/bin/python -m pip install openai
          if [ "${{ matrix.part }}" = 5 ]; then make python-env; fi
      - run: make test-release PART=${{ matrix.part }}
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: part-${{ matrix.part }}
          path: bin/test-release
