name: Long runs

on:
  schedule:
    - cron: "17 2 * * *" # each night
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        share: [1, 2, 3, 4, 5, 6] # all parts together would exceed the time limit of one job
    container:
      # .ci/long installs Debian's packages. Some tests create network namespaces and mount volumes.
      image: golang:1.27-bookworm
      options: --privileged --init
    env:
      CAPACITY_MB: 800 # a hosted runner has too little disk for the full size
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # some tests build earlier releases
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/steps/programs
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 # for the next step
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-root-path: /opt/micromamba
          environment-name: kubernetes
          create-args: -c conda-forge kubernetes-server kubernetes-client etcd
          init-shell: none
      - run: PATH=$PATH:/opt/micromamba/envs/kubernetes/bin .ci/long 1m . "$SHARE"
        env:
          SHARE: ${{ matrix.share }}/${{ strategy.job-total }}

  vulnerabilities:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    container: golang:1.27-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/vulnerabilities
