# The archives, the .deb and the .rpm. `make release` runs GoReleaser through tools/release, which
# sets the RELEASE_* variables and writes the generated inputs to bin/release/input.
version: 2
project_name: cerberus
dist: bin/release/output

snapshot:
  version_template: "{{ .Env.RELEASE_PACKAGE_VERSION }}"

# One build for each program and target, because only whole builds can be skipped.
builds:
  - &cerberus
    id: linux-amd64
    targets: [linux_amd64_v1]
    skip: '{{ not (contains .Env.RELEASE_TARGETS "linux/amd64") }}'
    main: ./cmd/cerberus
    binary: cerberus
    flags: [-trimpath, -buildvcs=false]
    ldflags:
      - -s -w -buildid= -X main.version={{ .Env.RELEASE_VERSION }} -X main.commit={{ .Env.RELEASE_COMMIT }}
    mod_timestamp: "{{ .Env.RELEASE_EPOCH }}"
  - <<: *cerberus
    id: linux-amd64-gpu
    main: ./cmd/cerberus-gpu
    binary: cerberus-gpu
  - &arm64
    <<: *cerberus
    id: linux-arm64
    targets: [linux_arm64_v8.0]
    skip: '{{ not (contains .Env.RELEASE_TARGETS "linux/arm64") }}'
  - <<: *arm64
    id: linux-arm64-gpu
    main: ./cmd/cerberus-gpu
    binary: cerberus-gpu
  - <<: *cerberus
    id: darwin-arm64
    targets: [darwin_arm64_v8.0]
    skip: '{{ not (contains .Env.RELEASE_TARGETS "darwin/arm64") }}'
  - <<: *cerberus
    id: windows-amd64
    targets: [windows_amd64_v1]
    skip: '{{ not (contains .Env.RELEASE_TARGETS "windows/amd64") }}'

# Modes, owners and times are fixed, so that nothing depends on the checkout or the umask.
archives:
  - name_template: "{{ .Env.RELEASE_NAME }}_{{ .Os }}_{{ .Arch }}"
    wrap_in_directory: true
    allow_different_binary_count: true
    formats: [tar.gz]
    format_overrides:
      - { goos: windows, formats: [zip] }
    builds_info: &program { owner: root, group: root, mode: 0755 }
    files:
      - src: "{CHANGELOG.md,LICENSE,NOTICE,README.md}"
        info: &text { <<: *program, mode: 0644, mtime: "{{ .Env.RELEASE_TIME }}" }
      - src: bin/release/input/{{ .Os }}_{{ .Arch }}/THIRD_PARTY_LICENSES.txt
        strip_parent: true
        info: *text
      - { src: bin/release/input/brains, dst: share/brains, info: *text }
      - { src: bin/release/input/manual, dst: manual, info: *text }
      - { src: deploy, info: *text }

nfpms:
  - formats: [deb, rpm]
    file_name_template: "{{ .Env.RELEASE_NAME }}_{{ .Os }}_{{ .Arch }}"
    description: Replicated WebAssembly plugin host for computing on encrypted data
    homepage: https://github.com/cerberus-host/cerberus
    maintainer: The Cerberus maintainers
    license: Apache-2.0
    section: net
    priority: optional
    mtime: "{{ .Env.RELEASE_TIME }}"
    umask: 0o022
    recommends: [ca-certificates]
    overrides:
      deb: { dependencies: [passwd] }
      rpm: { dependencies: [/usr/sbin/useradd] }
    rpm: { buildhost: localhost }
    scripts:
      postinstall: deploy/systemd/postinstall.sh
      preremove: deploy/systemd/preremove.sh
    contents:
      - src: deploy/systemd/cerberus.service
        dst: /usr/lib/systemd/system/cerberus.service
        file_info: &public { mode: 0644 }
      - src: deploy/systemd/node.env
        dst: /etc/cerberus/node.env
        type: config|noreplace
        file_info: { mode: 0600 }
      - src: deploy/systemd/cerberus-worker@.service
        dst: /usr/lib/systemd/system/cerberus-worker@.service
        file_info: *public
      - src: deploy/systemd/worker.env
        dst: /etc/cerberus/worker.env
        type: config|noreplace
        file_info: { mode: 0600 }
      - { src: bin/release/input/brains/*, dst: /usr/share/cerberus/brains/, file_info: *public }
      - src: deploy/prometheus/alerts.yml
        dst: /usr/share/cerberus/prometheus/alerts.yml
        file_info: *public
      - src: deploy/prometheus/serve.yml
        dst: /usr/share/cerberus/prometheus/serve.yml
        file_info: *public
      - { src: deploy/grafana/*, dst: /usr/share/cerberus/grafana/, file_info: *public }
      - { src: docs/*.md, dst: /usr/share/doc/cerberus/, file_info: *public }
      - { src: docs/start/*.md, dst: /usr/share/doc/cerberus/start/, file_info: *public }
      - { src: docs/offer/*.md, dst: /usr/share/doc/cerberus/offer/, file_info: *public }
      - { src: docs/score/*.md, dst: /usr/share/doc/cerberus/score/, file_info: *public }
      - { src: docs/operate/*.md, dst: /usr/share/doc/cerberus/operate/, file_info: *public }
      - { src: docs/other-uses/*.md, dst: /usr/share/doc/cerberus/other-uses/, file_info: *public }
      - { src: docs/security/*.md, dst: /usr/share/doc/cerberus/security/, file_info: *public }
      - { src: docs/internals/*.md, dst: /usr/share/doc/cerberus/internals/, file_info: *public }
      - { src: docs/reference/*.md, dst: /usr/share/doc/cerberus/reference/, file_info: *public }
      - { src: LICENSE, dst: /usr/share/doc/cerberus/copyright, file_info: *public }
      - { src: NOTICE, dst: /usr/share/doc/cerberus/NOTICE, file_info: *public }
      - src: bin/release/input/{{ .Os }}_{{ .Arch }}/THIRD_PARTY_LICENSES.txt
        dst: /usr/share/doc/cerberus/THIRD_PARTY_LICENSES.txt
        file_info: *public
      # RPM removes only the directories that a package owns.
      - { dst: /etc/cerberus, type: dir }
      - { dst: /usr/share/cerberus, type: dir }
      - { dst: /usr/share/cerberus/brains, type: dir }
      - { dst: /usr/share/cerberus/grafana, type: dir }
      - { dst: /usr/share/cerberus/prometheus, type: dir }
      - { dst: /usr/share/doc/cerberus, type: dir }
      - { dst: /usr/share/doc/cerberus/start, type: dir }
      - { dst: /usr/share/doc/cerberus/offer, type: dir }
      - { dst: /usr/share/doc/cerberus/score, type: dir }
      - { dst: /usr/share/doc/cerberus/operate, type: dir }
      - { dst: /usr/share/doc/cerberus/other-uses, type: dir }
      - { dst: /usr/share/doc/cerberus/security, type: dir }
      - { dst: /usr/share/doc/cerberus/internals, type: dir }
      - { dst: /usr/share/doc/cerberus/reference, type: dir }

# tools/release writes the checksums, which also cover the image, the SBOMs and the wheel.
checksum:
  disable: true

changelog:
  disable: true
