#!/bin/sh
# Usage: record.sh [DIRECTORY]
#
# Converts each .fodt file in the directory, by default this one, to DOCX and PDF. Then records in
# NAME.txt the text that LibreOffice reads from each DOCX file and pdftotext from each PDF file.
set -eu
cd "${1:-$(dirname "$0")}"
profile=$(mktemp -d)
trap 'rm -rf "$profile"' EXIT

convert() {
	if [ -e "$2" ]; then
		soffice "-env:UserInstallation=file://$profile" --headless --convert-to "$@"
	fi
}

convert docx ./*.fodt
convert pdf ./*.fodt
convert 'docx.txt:Text (encoded):UTF8' ./*.docx
for file in ./*.pdf; do
	if [ -e "$file" ]; then
		pdftotext "$file" "$file.txt"
	fi
done
