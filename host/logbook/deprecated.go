package logbook

import "context"

// Passes calls [IsTransient].
//
// Deprecated: Use [IsTransient].
func Passes(err error) bool { return IsTransient(err) }

// Mends calls [IsRetryable].
//
// Deprecated: Use [IsRetryable].
func Mends(err error) bool { return IsRetryable(err) }

// Persist calls [Retry].
//
// Deprecated: Use [Retry].
func Persist(ctx context.Context, do func() error) error { return Retry(ctx, do) }

// RepeatWhile calls [RetryWhile].
//
// Deprecated: Use [RetryWhile].
func RepeatWhile(ctx context.Context, retryable func(error) bool, do func() error) error {
	return RetryWhile(ctx, retryable, do)
}
