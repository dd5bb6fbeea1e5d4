package replica

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/internal/shutdown"
	"sojourn/cluster/placement"
)

// stalledTransport lets every request time out. Its allowance changes at growsAt from 0 to one
// second.
type stalledTransport struct {
	Transport
	growsAt time.Time
}

func (stalledTransport) IsUndelivered(error) bool { return false }

func (stalledTransport) Send(deadline time.Time, _ placement.Member, _ []byte, callback func([]byte, error)) {
	time.Sleep(time.Until(deadline))
	callback(nil, context.DeadlineExceeded)
}

func (s stalledTransport) Allowance(placement.Member) time.Duration {
	if time.Now().Before(s.growsAt) {
		return 0
	}
	return time.Second
}

func TestPingTimeoutGrowsWithDistance(t *testing.T) {
	for name, c := range map[string]struct{ growsAfter, suspectedAfter time.Duration }{
		"nearby":                     {time.Hour, pingTimeout},
		"distant":                    {0, pingTimeout + time.Second},
		"measured during first ping": {pingTimeout / 2, 2*pingTimeout + time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start, member, tasks := time.Now(), placement.Member{ID: "other"}, shutdown.New()
				defer tasks.Close(context.Canceled)
				p, err := newPeers(Config{
					Transport: stalledTransport{growsAt: start.Add(c.growsAfter)}, Tasks: tasks,
					View: func() placement.View { return placement.NewView(1, member) },
				})
				if err != nil {
					t.Fatal(err)
				}
				for !p.IsSuspected(member.ID) && time.Since(start) < time.Minute {
					p.ping(member)
				}
				if got := time.Since(start); got != c.suspectedAfter {
					t.Errorf("the member is suspected after %v, want %v", got, c.suspectedAfter)
				}
			})
		})
	}
}
