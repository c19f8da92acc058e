# Fits a logistic regression to a table of choices, and prints it as a table of bins for
# "cerberus brain import": awk -f logistic.awk rows.csv
# The last column is the outcome, "yes" or "no". Each value of each other column gets a weight.

BEGIN { FS = "," }

NR == 1 {
  predictors = NF - 1
  for (j = 1; j <= predictors; j++) name[j] = $j
  next
}

# Equal rows are counted once, with their outcomes.
$NF != "" {
  group = substr($0, 1, length($0) - length($NF) - 1)
  if (!(group in rows)) groups[++count] = group
  rows[group]++
  events[group] += $NF == "yes"
}

# update takes one Newton step for the weights of column j, and holds the others fixed.
function update(j,    g, k, cell, score, p, gradient, curvature, value) {
  for (g = 1; g <= count; g++) {
    split(groups[g], cell)
    score = 0
    for (k = 1; k <= predictors; k++) score += weight[k, cell[k]]

    p = 1 / (1 + exp(-score))
    gradient[cell[j]] += events[groups[g]] - rows[groups[g]] * p
    curvature[cell[j]] += rows[groups[g]] * p * (1 - p)
  }
  for (value in gradient) weight[j, value] += gradient[value] / (curvature[value] + 1)
}

END {
  for (sweep = 0; sweep < 50; sweep++) for (j = 1; j <= predictors; j++) update(j)

  print "variable,bin,log-odds"
  for (j = 1; j <= predictors; j++) {
    for (g = 1; g <= count; g++) {
      split(groups[g], cell)
      if (printed[j, cell[j]]++) continue
      print name[j] "," (cell[j] == "" ? "missing" : cell[j]) "," weight[j, cell[j]]
    }
  }
}
