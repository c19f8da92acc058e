package recipe

// networkKinds are the lines of encode that serve neural networks.
//
//nolint:gochecknoglobals // a table
var networkKinds = [...]kind{
	{"sphere VECTOR FACTOR RADIUS CENTRE WEIGHT [CENTRE WEIGHT]...", func() Line { return new(Sphere) }},
}

// SphereFactorMin is the smallest factor that [Sphere] accepts. Below it, too little precision
// would be left to divide the scores by the factor.
const SphereFactorMin = 0x1p-8

// Sphere projects the first elements of a vector onto a sphere, together with a constant 1.
//
// With u[i] = (x[i] - centre[i]) * weight[i] and t = 1 / sqrt(1 + sum of u[i]^2), it replaces x[i]
// with u[i] * t * Radius and puts t into the first element of the vector Factor. It reduces t as
// far as needed to keep all elements in [-1, 1].
type Sphere struct {
	Vector, Factor string
	Radius         float64
	// Axes has the centre and then the weight of each element.
	Axes []float64
}

func (l *Sphere) words(c *codec) {
	c.keyword("sphere")
	c.name(&l.Vector)
	c.name(&l.Factor)
	c.real(&l.Radius)
	c.reals(&l.Axes)
	if !c.writing && len(l.Axes)%2 != 0 {
		c.take() // The last weight is missing.
	}
}
