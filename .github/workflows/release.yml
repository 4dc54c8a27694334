# Builds the files of a release from its tag, and keeps them as an artifact. It publishes nothing. See HACKING.md, "Releases".
name: release
on:
  push:
    tags: ["v[0-9]*"]
permissions:
  contents: read
jobs:
  dist:
    runs-on: ubuntu-24.04
    container:
      image: debian:13
      options: --privileged # for the mounts in the Debian roots
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git gpg gpg-agent make curl bzip2
      - uses: mamba-org/setup-micromamba@v2
        with:
          generate-run-shell: true
          environment-name: gcc
          create-args: gcc=16
          condarc: "channels: [conda-forge]"
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Import the signing key
        env:
          SECRET_KEY: ${{ secrets.SIGNING_SECRET_KEY }}
        run: printenv SECRET_KEY | gpg --batch --import
      - shell: micromamba-shell {0}
        env:
          SIGNING_KEY: ${{ vars.SIGNING_KEY }}
        run: |
          git config --global --add safe.directory "$PWD"
          make dist TAG="$GITHUB_REF_NAME" SIGNING_KEY="$SIGNING_KEY"
      - uses: actions/upload-artifact@v4
        with:
          name: vstack-${{ github.ref_name }}
          path: build/dist/${{ github.ref_name }}
          if-no-files-found: error
