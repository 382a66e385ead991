name: Set up
description: Installs Go, Node.js and Python in a container of Debian 12, whose packages the tests install.
runs:
  using: composite
  steps:
    - shell: bash
      run: |
        git config --global --add safe.directory "$GITHUB_WORKSPACE"
        apt-get update -qq
        apt-get install -qq -y --no-install-recommends iproute2 jq python3-pip python3-venv
    - uses: actions/setup-go@v6
      with:
        go-version-file: go.mod
    - uses: actions/setup-node@v6
      with:
        node-version: 20.20.2 # the JavaScript engine has the locale data of this version
