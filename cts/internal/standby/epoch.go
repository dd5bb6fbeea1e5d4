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

// takeOver starts a new epoch with this member's log, unless the request is outdated.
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

// followOrFence makes a standby member join the latest epoch of the given members if its data
// allows that, and fences any other member. If none of the members responds, it does nothing.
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

// changeEpoch stops the raft log from changing, and then makes this member a full member of the
// promotion that decide returns for its last applied entry. Saving the promotion is the commit
// point, after which a restart finishes the change. An error stops the store. The caller must hold
// s.changing.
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

// activate puts this member's saved promotion, if any, into effect, and updates the store's
// availability.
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

// positionAt returns the position of the log entry at index, which must not be before the last
// checkpoint.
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
