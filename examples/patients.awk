# Prints a table of made-up patients: awk -v seed=1 -v rows=300 -f patients.awk
# The odds of illness grow by 5 % a year, and are twice as high for men.

# random is the Lehmer generator, which gives the same numbers in every awk.
function random() {
  seed = seed * 48271 % 2147483647
  return seed / 2147483647
}

BEGIN {
  print "name,age,sex,chol,pressure,ill"
  for (i = 1; i <= rows; i++) {
    name = sprintf("Patient %06d", 1000000 * random())
    age = int(30 + 55 * random())
    male = random() < 0.5
    chol = int(150 + 140 * random())
    pressure = int(65 + 0.5 * age + 4 * male + 20 * (random() + random() + random()))
    score = -4 + 0.05 * age + 0.7 * male + 0.4 * (chol >= 200) + 0.6 * (chol >= 240)
    ill = random() < 1 / (1 + exp(-score))
    print name "," age "," (male ? "male" : "female") "," chol "," pressure "," (ill ? "yes" : "no")
  }
}
