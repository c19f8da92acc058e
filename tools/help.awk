# Prints the targets of a Makefile that have a "##" comment, in groups.
BEGIN {
  FS = ":.*## "
  count = split("Start,Demos,More tests and checks,Measure,Release,Generate", titles, ",")
}

/^[a-z0-9%-]+:.*## / {
  if ($1 ~ /^(help|try|deps|install|build|quick|test|check)$/) group = 1
  else if ($1 ~ /^demo/) group = 2
  else if ($1 ~ /^(test-.*|check-.*|sim|race|cross|fuzz|gpu-check|python-env)$/) group = 3
  else if ($1 ~ /^(bench.*|eval)$/) group = 4
  else if ($1 ~ /^(api|release|wheel|npm)$/) group = 5
  else group = 6
  lines[group] = lines[group] sprintf("  %-22s %s\n", $1, $2)
}

END {
  for (i = 1; i <= count; i++) printf "%s%s:\n%s", (i > 1 ? "\n" : ""), titles[i], lines[i]
}
