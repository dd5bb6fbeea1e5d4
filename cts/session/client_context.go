package session

import "context"

type clientInfo struct{ address, transactionID string }

type clientKey struct{}

// WithClient returns a context that carries the client's IP address and the request's transaction
// ID, for the audit log. Either value may be empty.
func WithClient(ctx context.Context, address, transactionID string) context.Context {
	return context.WithValue(ctx, clientKey{}, clientInfo{address, transactionID})
}

// ClientFromContext returns the client IP address and transaction ID that WithClient stored in ctx,
// or empty strings if ctx has none.
func ClientFromContext(ctx context.Context) (address, transactionID string) {
	c, _ := ctx.Value(clientKey{}).(clientInfo)
	return c.address, c.transactionID
}
