package cts

import (
	"sojourn/cts/internal/coherence"
	"sojourn/cts/internal/membership"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/docindex"
)

// observe passes the data changes (effects) that applied raft log entries made to the in-memory
// caches, and to the callbacks in Config.
func (s *Store) observe(effects []record.Effect) {
	reloaded := false // a reload of the revocations covers all of these effects
	for _, effect := range effects {
		s.Sessions.observe(effect)
		if !reloaded {
			s.Revocations.observe(effect)
		}
		s.Directory.observe(effect)
		switch e := effect.(type) {
		case record.SessionStored:
			s.notifySessionStored(e)
		case record.SessionDeleted:
			s.notifySessionEnded(e)
		case record.SessionRevoked:
			if !e.Extended {
				sess := session.Session{ID: e.ID, ClientSide: true}
				s.notifySessionEnded(record.SessionDeleted{Session: sess, Reason: e.Reason, At: e.At, Index: e.Index})
			}
		case record.DocumentChanged:
			s.journal.Add(docindex.Key(e))
			s.config.OnDocument(e.Kind, e.Realm)
		case record.JobStored:
			s.config.OnJob(e.Token)
		case record.ClusterIDSet:
			s.Cluster.NotifyClusterID()
		case record.LevelRaised:
			s.Cluster.NotifyLevel(e.Level)
		case record.RestoreStarted:
			s.gate.Set(coherence.Restoring, membership.RestoreIncomplete)
		case record.RestoreCompleted:
			s.journal.Reset()
			if !s.installingSnapshot {
				s.reloadRevocations()
				reloaded = true
			}
			s.gate.Set(coherence.Restoring, "")
			s.config.OnDocument("", "")
			s.Cluster.NotifyClusterID() // a snapshot from another member may have changed the cluster ID
		}
	}
}

// notifySessionStored reports a created or changed session to the OnSession callback.
func (s *Store) notifySessionStored(e record.SessionStored) {
	if s.config.OnSession == nil {
		return
	}
	event := session.Event{
		Kind: session.EventChanged, Session: e.Session, Changed: e.Changed, Index: e.Index, At: s.config.Now(), Local: s.actor.LeaderTerm() != 0,
	}
	if e.New {
		event.Kind, event.At = session.EventCreated, e.Session.Created
	}
	s.config.OnSession(event)
}

// notifySessionEnded reports an ended session to the OnSession callback.
func (s *Store) notifySessionEnded(e record.SessionDeleted) {
	if s.config.OnSession != nil {
		s.config.OnSession(session.Event{
			Kind: session.EventEnded, Session: e.Session, Reason: e.Reason, Index: e.Index, At: e.At, Local: s.actor.LeaderTerm() != 0,
		})
	}
}

// onSnapshotInstall is called before (running is true) and after (running is false) a raft snapshot
// from another member is installed. The first call makes the store unavailable. The second reloads
// the revocation list and makes the store available again.
func (s *Store) onSnapshotInstall(running bool) {
	s.installingSnapshot = running
	if running {
		s.gate.Set(coherence.Installing, "this member is catching up")
		return
	}
	s.reloadRevocations()
	s.gate.Set(coherence.Installing, "")
}

// reloadRevocations replaces the revocation index after a restore or a snapshot has
// replaced all data. An error is fatal for the store.
func (s *Store) reloadRevocations() {
	if err := s.resetIndex(); err != nil {
		s.gate.Fail(err)
	}
}
