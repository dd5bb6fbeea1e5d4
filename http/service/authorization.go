package service

import "context"

type authorizationKey struct{}

// WithAuthorization returns a context in which the services call check just before each commit. A request can take
// as long as its sender likes, and must not write after the sender's access was revoked. A nil check removes an
// earlier one, for work that has to finish once it has begun.
func WithAuthorization(ctx context.Context, check func() error) context.Context {
	return context.WithValue(ctx, authorizationKey{}, check)
}

// Reauthorize returns the result of the check in ctx, if there is one.
func Reauthorize(ctx context.Context) error {
	if check, _ := ctx.Value(authorizationKey{}).(func() error); check != nil {
		return check()
	}
	return nil
}
