#!/usr/bin/env bash
# The checksums, the archive, the SBOM and the contents of the image.
# shellcheck source=lib.sh
source "$(dirname "$0")/lib.sh"

(cd "$RELEASE" && sha256sum --check --quiet SHA256SUMS)
for file in "$stem".*; do
  grep -qF "  ${file##*/}" "$RELEASE/SHA256SUMS" || die "SHA256SUMS lacks $file"
done
expect "cerberus v?$version " cerberus version
[[ -s archive/manual/index.html && -s archive/manual/reference/commands.html ]] || die "the archive lacks the manual"
ok "the checksums match, the archive's program runs, and its manual is there"

modules=$(go version -m archive/cerberus archive/cerberus-gpu | awk '$1 == "dep" { print $2, $3 }')
listed=$(jq -r '.components[] | "\(.name) \(.version)"' "$stem.cdx.json")
unlisted=$(comm -23 <(sort -u <<<"$modules") <(sort -u <<<"$listed"))
[[ -n $modules && -z $unlisted ]] || die "the SBOM lacks: $unlisted"
ok "the SBOM lists every module that the go command finds in the programs"

unpack_image
cmp archive/cerberus image/rootfs/usr/bin/cerberus
expect '^65532$' jq .process.user.uid image/config.json
openssl crl2pkcs7 -nocrl -certfile image/rootfs/etc/ssl/certs/ca-certificates.crt -out roots.p7
expect 'ISRG Root X1' openssl pkcs7 -print_certs -noout -in roots.p7
ok "skopeo and umoci read the image; it has the archive's program, a user and root certificates"
