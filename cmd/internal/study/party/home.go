package party

import "context"

// The functions in this file read only the store. A command can therefore choose between anonymous
// and signed calls before it makes any, and no node can influence that choice.

// IsMember reports whether a home directory has a member key.
func IsMember(ctx context.Context, home string) (bool, error) {
	issuers, err := Issuers(ctx, home)
	return len(issuers) > 0, err
}

// IsSite reports whether a home directory has joined the study that ref names as a site.
func IsSite(ctx context.Context, home, ref string) (bool, error) {
	store, err := OpenStore(home)
	if err != nil {
		return false, err
	}
	return store.joinedAsSite(ctx, ref)
}

// ActsAsMember reports whether a home directory has a member key, and is no site of the study that
// ref names.
func ActsAsMember(ctx context.Context, home, ref string) (bool, error) {
	member, err := IsMember(ctx, home)
	if err != nil || !member {
		return false, err
	}

	site, err := IsSite(ctx, home, ref)
	if err != nil {
		return false, err
	}
	return !site, nil
}
