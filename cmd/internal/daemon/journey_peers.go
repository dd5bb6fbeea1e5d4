package daemon

import (
	"context"
	"time"

	"sojourn/actors"
	"sojourn/cluster/placement"
)

// JourneyPeers returns the network through which the journey engine calls other members.
func (l *memberLinks) JourneyPeers() actors.Transport { return journeyPeers{l} }

type journeyPeers struct{ *memberLinks }

func (p journeyPeers) Call(ctx context.Context, m placement.Member, body []byte) ([]byte, error) {
	return p.call(ctx, m, serviceJourneys, body)
}

// Send calls the journey service of member m asynchronously, and passes the response or error to
// onResponse.
func (p journeyPeers) Send(deadline time.Time, m placement.Member, body []byte, onResponse func([]byte, error)) {
	if p.link == nil {
		onResponse(nil, errStandalone)
		return
	}
	p.link.Send(deadline, toLinkMember(m), serviceJourneys, body, func(resp []byte, err error) {
		p.probeIfReplaced(m, err)
		onResponse(resp, err)
	})
}

func (p journeyPeers) Silent(m placement.Member) bool {
	return p.link != nil && p.link.IsUnresponsive(toLinkMember(m))
}

func (p journeyPeers) Allowance(m placement.Member) time.Duration {
	if p.link == nil {
		return 0
	}
	return p.link.Allowance(toLinkMember(m))
}
