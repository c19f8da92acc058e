//go:build !amd64

package opening

// arithmetics returns the constructors of the arithmetics that this processor has.
func arithmetics() map[string]constructor {
	return map[string]constructor{"portable": newPortableArithmetic}
}
