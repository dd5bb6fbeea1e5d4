package session

import "context"

type client struct{ address, transaction string }

type clientKey struct{}

// WithClient returns a context of what a client at an address asks for by a request with a
// transaction id, for the audit. Either may be empty.
func WithClient(ctx context.Context, address, transaction string) context.Context {
	return context.WithValue(ctx, clientKey{}, client{address, transaction})
}

// Client returns the address of the client that a context is of, and its request's
// transaction id; empty for none.
func Client(ctx context.Context) (address, transaction string) {
	c, _ := ctx.Value(clientKey{}).(client)
	return c.address, c.transaction
}
