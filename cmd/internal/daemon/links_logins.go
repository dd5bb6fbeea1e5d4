package daemon

import (
	"context"

	"sojourn/cluster/link"
	"sojourn/cluster/placement"
)

// LoginPeers returns the network for querying the login histories of other members. Members of
// releases without a login history reject these calls.
func (l *memberLinks) LoginPeers() loginPeers { return loginPeers{l} }

// loginPeers implements logins.Peers over the connections between members.
type loginPeers struct{ links *memberLinks }

// Serve registers h as the handler for login history requests from other members.
func (p loginPeers) Serve(h link.Handler) {
	if p.links.link != nil {
		p.links.link.Handle(serviceLogins, h)
	}
}

// Members returns all live members, including this member.
func (p loginPeers) Members() []placement.Member { return p.links.View().Members() }

// Call sends an encoded login history request to member m and returns the encoded response.
func (p loginPeers) Call(ctx context.Context, m placement.Member, request []byte) ([]byte, error) {
	return p.links.call(ctx, m, serviceLogins, request)
}
