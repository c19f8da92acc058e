// Package rules finds validation rules of the public messages that became stricter, so that
// a server would refuse what released clients send.
//
// proto/image.binpb holds the schemas of the last release. `buf breaking` compares fields
// and calls with it, but not the buf.validate rules; [Stricter] does. A rule may be taken
// away or made wider. Whatever it cannot tell to be wider counts as stricter: a new pattern
// or expression, for example.
//
// A new field must be valid when it is absent, because released clients do not send it.
package rules
