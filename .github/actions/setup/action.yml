name: Set up
description: Installs the languages of the tests in a container of Debian 12, whose packages the tests install.
runs:
  using: composite
  steps:
    - shell: bash
      run: |
        git config --global --add safe.directory "$GITHUB_WORKSPACE"
        apt-get update -qq
        apt-get install -qq -y --no-install-recommends iproute2 jq
    - uses: actions/setup-go@v6
      with:
        go-version-file: go.mod
    - uses: actions/setup-node@v6
      with:
        node-version: 26.15.1 # the JavaScript engine has the locale data of this version
    # The builds of actions/setup-python need the C library of the runner, which is newer than that of Debian 12.
    - uses: mamba-org/setup-micromamba@v2
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
    - name: Install Python and Java
      shell: bash
      run: |
        micromamba create --quiet --yes --prefix /opt/languages --override-channels --channel conda-forge \
          "python=$(<.python-version)" pip openjdk=25
        echo /opt/languages/bin >>"$GITHUB_PATH"
        echo JAVA_HOME=/opt/languages/lib/jvm >>"$GITHUB_ENV"
    - name: Install Maven
      shell: bash
      env:
        VERSION: 3.10.3
      run: |
        curl --fail --silent --show-error --location \
          "https://archive.apache.org/dist/maven/maven-3/$VERSION/binaries/apache-maven-$VERSION-bin.tar.gz" |
          tar -xz -C /opt
        echo "/opt/apache-maven-$VERSION/bin" >>"$GITHUB_PATH"
    - name: Install Rust
      shell: bash
      run: |
        if ! command -v rustup >/dev/null; then
          curl --proto '=https' --fail --silent --show-error https://sh.rustup.rs |
            sh -s -- -y --no-modify-path --profile minimal --default-toolchain "$(<testdata/plugins/rust-version)"
          echo "$HOME/.cargo/bin" >>"$GITHUB_PATH"
        fi
