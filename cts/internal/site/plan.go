package site

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"sojourn/cts/record"
)

// Survey holds the states of the members that responded to the member that coordinates a promotion.
type Survey struct {
	Self   record.SiteResponse
	Others []record.SiteResponse
}

// RefusedError explains why a site must not be promoted. The message is intended for the operator.
type RefusedError struct {
	Reason string
	// Transient is true if the reason for refusing the promotion may go away within seconds, so
	// that a retry can succeed.
	Transient bool
}

func (e *RefusedError) Error() string { return e.Reason }

// ErrPromoted means that the site is already promoted.
var ErrPromoted = errors.New("the site is already promoted")

const forceAdvice = "stop the primary site first, or use --force and accept that both sites may serve until they reach each other"

// Check returns nil if the standby site may be promoted. It returns ErrPromoted if that has already
// happened, and a *RefusedError if it must not. Unless force is true, the primary site must look
// dead: none of its members responds, and no standby member has heard from a leader for minSilence.
func (s Survey) Check(force bool, minSilence time.Duration) error {
	primaries := s.names(func(m record.SiteResponse) bool { return m.Role == record.RolePrimary })
	following := s.names(func(m record.SiteResponse) bool { return m.Role == record.RoleStandby && m.LeaderSilence < minSilence })
	switch {
	case s.names(func(m record.SiteResponse) bool { return m.Epoch > s.Self.Epoch }) != "":
		return &RefusedError{Reason: "another promotion is in progress: repeat the command", Transient: true}
	case s.Self.Promotion.Epoch != 0 && primaries != "":
		return ErrPromoted
	case s.Self.Role == record.RolePrimary:
		return &RefusedError{Reason: "member " + s.Self.Name + " is not a standby member: send the command to a member that runs with cluster.standby"}
	case len(s.standbys()) == 0:
		return &RefusedError{Reason: "no standby member has received the cluster's data yet: restore a backup into a new cluster instead"}
	case force:
		return nil
	case primaries != "":
		return &RefusedError{Reason: fmt.Sprintf("the primary site is alive (responding: %s): %s", primaries, forceAdvice)}
	case following != "":
		return &RefusedError{Reason: fmt.Sprintf("the primary site is alive (its leader reaches %s): %s", following, forceAdvice), Transient: true}
	}
	return nil
}

// Plan chooses the standby member that becomes the leader of the promoted site: the one with the
// most advanced raft log, by term and then index. It returns that member's store ID and the request
// to send to it. Check must have returned nil.
func (s Survey) Plan() (source string, _ record.TakeOverRequest) {
	standbys := s.standbys()
	best := slices.MaxFunc(standbys, func(a, b record.SiteResponse) int {
		return cmp.Or(cmp.Compare(a.LogEnd.Term, b.LogEnd.Term), cmp.Compare(a.LogEnd.Index, b.LogEnd.Index), strings.Compare(b.Store, a.Store))
	})
	req := record.TakeOverRequest{Epoch: best.Epoch}
	for _, m := range standbys {
		req.Members = append(req.Members, m.Store)
		if m.SyncedAt.After(req.SyncedAt) {
			req.SyncedAt = m.SyncedAt
		}
	}
	slices.Sort(req.Members)
	for _, m := range s.all() {
		req.PrimaryIndex = max(req.PrimaryIndex, m.PrimaryIndex)
	}
	return best.Store, req
}

func (s Survey) all() []record.SiteResponse { return append(slices.Clone(s.Others), s.Self) }

func (s Survey) standbys() []record.SiteResponse {
	return slices.DeleteFunc(s.all(), func(m record.SiteResponse) bool { return m.Role != record.RoleStandby })
}

// names returns the sorted, comma-separated names of the members that match.
func (s Survey) names(match func(record.SiteResponse) bool) string {
	var names []string
	for _, m := range s.all() {
		if match(m) {
			names = append(names, cmp.Or(m.Name, m.Store))
		}
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}
