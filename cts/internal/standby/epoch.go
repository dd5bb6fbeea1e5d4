package standby

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/site"
	"sojourn/cts/record"
)

// changePause is how long a member pauses raft to change its epoch. The change ends the pause, and
// so does a failure, which stops the store.
const changePause = 24 * time.Hour

// pause stops a standby member from receiving the raft log for d.
func (s *Site) pause(ctx context.Context, d time.Duration) error {
	if err := s.lock(ctx); err != nil {
		return err
	}
	defer s.unlock()
	if s.role() != record.RoleStandby {
		return nil
	}
	return s.opts.Raft.Pause(ctx, d)
}

// takeOver promotes the standby site with this member as its leader, so that the site continues
// from this member's raft log. It does nothing if this member is no longer a standby member, or if
// another promotion has happened since req was planned.
func (s *Site) takeOver(ctx context.Context, req record.TakeOverRequest) error {
	if err := s.lock(ctx); err != nil {
		return err
	}
	defer s.unlock()
	if s.role() != record.RoleStandby || s.Epoch() != req.Epoch {
		return nil
	}
	return s.changeEpoch(func(applied record.EntryID) (record.Promotion, error) { //nolint:contextcheck // a promotion must not stop halfway
		rank := slices.IndexFunc(s.opts.Raft.LatestConfiguration().Servers, func(server raft.Server) bool { return string(server.ID) == s.opts.RPC.Self })
		now, last := time.Now(), s.opts.Raft.LastIndex()
		p := record.Promotion{
			Epoch: site.NextEpoch(req.Epoch, now, max(rank, 0)), At: now, Source: s.opts.RPC.Self, SourceName: s.opts.Name, Applied: applied,
			SyncedAt: req.SyncedAt, MissingEntries: req.PrimaryIndex - min(req.PrimaryIndex, last), Members: req.Members,
		}
		for index := applied.Index + 1; index <= last; index++ {
			entry, err := s.positionAt(index)
			if err != nil {
				return p, err
			}
			p.Inherited = site.Inherit(p.Inherited, entry)
		}
		return p, nil
	})
}

// followOrFence reacts to the given members, which come from a newer promotion of the standby site
// than this member knows. A standby member joins the newest promoted site if that site's raft log
// has every entry that the member has applied. Any other member is fenced: it stops and never
// serves again with its data. A standby member that gets no response about the promotion does
// nothing.
func (s *Site) followOrFence(later []placement.Member) {
	latest := slices.MaxFunc(later, func(a, b placement.Member) int { return cmp.Compare(a.Epoch, b.Epoch) })
	name := cmp.Or(latest.Name, latest.Store)
	if !s.opts.Standby || s.role() == record.RolePrimary {
		s.opts.Gate.Fail(s.fence(name))
		return
	}
	states := s.requestAll(s.opts.RPC.Ctx, later, record.SiteRequest{})
	i := slices.IndexFunc(states, func(m record.SiteResponse) bool { return m.Promotion.Epoch >= latest.Epoch })
	if i < 0 && len(states) < len(later) || s.lock(s.opts.RPC.Ctx) != nil {
		return
	}
	defer s.unlock()
	if s.Epoch() >= latest.Epoch {
		return
	}
	_ = s.changeEpoch(func(applied record.EntryID) (record.Promotion, error) { // an error has already stopped the store
		if i < 0 || !site.CanFollow(states[i].Promotion, applied) {
			return record.Promotion{}, s.fence(name)
		}
		return states[i].Promotion, nil
	})
}

// fence records that this member must never serve again, and returns the error to stop it with.
func (s *Site) fence(promotedMember string) error {
	return errors.Join(fencedError(promotedMember), s.save(siteFile{FencedBy: promotedMember}))
}

// changeEpoch turns this standby member into a serving member of a promoted site. It freezes the
// raft log, passes the last applied entry to the function decide, and saves and activates the
// promotion that decide returns. Saving is the commit point, after which a restart finishes the
// change. An error stops the store. The caller must hold s.changing.
func (s *Site) changeEpoch(decide func(applied record.EntryID) (record.Promotion, error)) (err error) {
	ctx := s.opts.RPC.Ctx // the change must not be abandoned with the request that began it
	defer func() {
		if err != nil && ctx.Err() == nil {
			s.opts.Gate.Fail(err)
		}
	}()
	if err := s.opts.Raft.Pause(ctx, changePause); err != nil {
		return err
	}
	applied, err := s.lastApplied()
	if err != nil {
		return err
	}
	p, err := decide(applied)
	if err != nil {
		return err
	}
	if err := s.save(siteFile{Promotion: p}); err != nil {
		return err
	}
	s.promotion.Store(&p)
	s.opts.Raft.EnterEpoch(p.Epoch)
	s.opts.Log.Warn("the standby site was promoted: this member is a full member. Keep clients away from the former primary site",
		"source", p.SourceName, "syncedAt", p.SyncedAt, "missingEntries", p.MissingEntries)
	return s.activate(ctx)
}

// activate puts the saved promotion of the standby site, if any, into effect. It takes over raft
// leadership if the promotion chose this member, and announces the promotion to the other members.
// It then allows or blocks serving, depending on whether this is still a standby member.
func (s *Site) activate(ctx context.Context) error {
	p := s.promotion.Load()
	if p.Source == s.opts.RPC.Self {
		if err := s.opts.Raft.TakeOver(ctx); err != nil {
			return fmt.Errorf("take over from the primary site: %w", err)
		}
	}
	if epoch := s.Epoch(); epoch != 0 {
		s.opts.RPC.AnnounceEpoch(epoch, p.Epoch != 0)
	}
	s.updateGateLocked()
	return nil
}

// lastApplied returns the last entry that this member has applied or is about to apply. It includes
// entries from before a power loss, whose effects can still be in the database.
func (s *Site) lastApplied() (record.EntryID, error) {
	highest, err := s.opts.Files.State.HighestAppliedIndex()
	if err != nil {
		return record.EntryID{}, err
	}
	return s.positionAt(max(highest, s.opts.Raft.AppliedIndex()))
}

// positionAt returns the term and index of the raft log entry at index. The index must not be
// before the last checkpoint (raft snapshot), because older entries may have been deleted.
func (s *Site) positionAt(index uint64) (record.EntryID, error) {
	if checkpoint := s.opts.Files.Checkpoints.Last(); index == checkpoint.Index {
		return record.EntryID{Term: checkpoint.Term, Index: index}, nil
	}
	var entry raft.Log
	if err := s.opts.Files.Log.GetLog(index, &entry); err != nil {
		return record.EntryID{}, fmt.Errorf("read raft log entry %d: %w", index, err)
	}
	return record.EntryID{Term: entry.Term, Index: index}, nil
}
