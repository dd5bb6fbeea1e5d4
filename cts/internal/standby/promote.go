package standby

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/site"
	"sojourn/cts/record"
)

const (
	// minLeaderSilence is how long all standby members must have gone without a message from a
	// leader before the primary site counts as lost, so that the standby site may be promoted.
	minLeaderSilence = time.Second
	// surveyTimeout limits how long a promotion of the standby site waits for the primary site's
	// leader to fall silent and for slow standby members to respond. The promotion then proceeds or
	// is refused, based on the responses so far.
	surveyTimeout = 3 * time.Second
	// surveyPause is how long the standby members stop receiving the raft log during a promotion,
	// while one of them is chosen as the new leader and takes over. The pause expires so that
	// replication continues if the member that runs the promotion crashes.
	surveyPause = 10 * time.Second
	// takeOverTimeout limits each of two waits in a promotion of the standby site: for the chosen
	// member to become the leader, and then for the site to serve requests. If either does not
	// happen in time, Promote returns an error that advises repeating the command.
	takeOverTimeout = 5 * time.Second
)

// Promote makes the standby site the primary site, and returns once this member can serve. The site
// continues the most advanced log of the standby members that respond. If the site was already
// promoted, Promote returns that promotion and repeated is true.
//
// It returns record.ErrRefused, with advice in the message, on a member of the primary site, or if
// that site is alive and force is false. After any other error, the call can be repeated.
func (s *Site) Promote(ctx context.Context, force bool) (p record.Promotion, repeated bool, err error) {
	survey, err := s.awaitSurvey(ctx, force)
	if err == nil {
		err = s.startEpoch(ctx, survey)
	}
	repeated = errors.Is(err, site.ErrPromoted)
	if refused, ok := errors.AsType[*site.RefusedError](err); ok {
		return p, false, record.Refused(refused.Reason)
	}
	if err == nil || repeated {
		err = s.awaitServing(ctx)
	}
	if err != nil {
		return p, false, record.Unavailable("the promotion has not finished (%v): repeat the command", err)
	}
	return *s.promotion.Load(), repeated, nil
}

// awaitSurvey collects the states of the live members and returns them, with an error unless the
// standby site may be promoted. It retries for up to surveyTimeout if the obstacle may be temporary
// or a standby member has not responded. force skips the check that the primary site is down.
func (s *Site) awaitSurvey(ctx context.Context, force bool) (site.Survey, error) {
	for deadline := time.Now().Add(s.opts.RPC.Scale(surveyTimeout)); ; {
		others := s.otherMembers(func(placement.Member) bool { return true })
		survey := site.Survey{Others: s.requestAll(ctx, others, record.SiteRequest{})}
		survey.Self = s.status()
		err := survey.Check(force, s.opts.RPC.Scale(minLeaderSilence))
		refused, isRefusal := errors.AsType[*site.RefusedError](err)
		incomplete := err == nil && slices.ContainsFunc(others, func(p placement.Member) bool { return p.Standby && !hasResponded(survey, p) })
		if retry := incomplete || isRefusal && refused.Transient; !retry || time.Now().After(deadline) {
			return survey, err
		}
		if !s.sleep(ctx, watchInterval) {
			return survey, context.Cause(ctx)
		}
	}
}

func hasResponded(survey site.Survey, p placement.Member) bool {
	return slices.ContainsFunc(survey.Others, func(m record.SiteResponse) bool { return m.Store == p.Store })
}

// otherMembers returns the other live members that match.
func (s *Site) otherMembers(match func(placement.Member) bool) []placement.Member {
	return slices.DeleteFunc(s.opts.RPC.Peers(), func(p placement.Member) bool { return p.Store == s.opts.RPC.Self || !match(p) })
}

// startEpoch carries out the promotion of the standby site. It pauses replication to the standby
// members that responded in the given survey, and makes the one with the most advanced raft log the
// leader. Without the pause, a primary site that is still running could advance another member
// beyond the chosen one, and that member could not join the promoted site.
func (s *Site) startEpoch(ctx context.Context, first site.Survey) error {
	pause := record.SiteRequest{PauseFor: s.opts.RPC.Scale(surveyPause)}
	self, err := s.request(ctx, s.opts.RPC.Self, pause, requestTimeout)
	if err != nil {
		return err
	}
	survey := site.Survey{Self: self, Others: s.requestAll(ctx, s.otherMembers(func(p placement.Member) bool { return hasResponded(first, p) }), pause)}
	if err := survey.Check(true, 0); err != nil {
		if refused, ok := errors.AsType[*site.RefusedError](err); ok && refused.Transient {
			return site.ErrPromoted // a concurrent command was faster
		}
		return err
	}
	source, req := survey.Plan()
	_, err = s.request(ctx, source, req, takeOverTimeout)
	return err
}

// awaitServing waits until this member is promoted and ready, and all promoted members that are
// alive have joined the raft configuration.
func (s *Site) awaitServing(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.opts.RPC.Scale(takeOverTimeout))
	defer cancel()
	for {
		err := s.opts.Ready()
		if s.IsStandby() {
			err = errors.New("this member has not joined the promoted site yet")
		}
		if err == nil && s.haveMembersJoined() || !s.sleep(ctx, replication.PollInterval) {
			return err
		}
	}
}

// haveMembersJoined reports whether all members that took part in the last promotion of the standby
// site are in the raft configuration. It also returns true once the promotion is older than
// takeOverTimeout, so that callers stop waiting.
func (s *Site) haveMembersJoined() bool {
	p := s.promotion.Load()
	config, _ := s.opts.Raft.AppliedConfiguration()
	return time.Since(p.At) > s.opts.RPC.Scale(takeOverTimeout) || !slices.ContainsFunc(p.Members, func(store string) bool {
		return !slices.ContainsFunc(config.Servers, func(server raft.Server) bool { return string(server.ID) == store })
	})
}
