package cts

import (
	"sojourn/cts/internal/coherence"
	"sojourn/cts/internal/membership"
	"sojourn/cts/record"
	"sojourn/cts/session"
)

// observe tells everybody what was applied.
func (s *Store) observe(effects []record.Effect) {
	for _, effect := range effects {
		s.Sessions.observe(effect)
		s.Denials.observe(effect)
		s.Directory.observe(effect)
		switch e := effect.(type) {
		case record.SessionStored:
			s.tellStored(e)
		case record.SessionGone:
			s.tellEnded(e)
		case record.Denied:
			if !e.Again {
				x := session.Session{ID: e.ID, ClientSide: true}
				s.tellEnded(record.SessionGone{Session: x, Reason: e.Reason, At: e.At, Index: e.Index})
			}
		case record.DocumentChanged:
			s.config.OnDocument(e.Kind, e.Realm)
		case record.ClusterNamed:
			s.Cluster.NotifyClusterID()
		case record.Restoring:
			s.gate.Set(coherence.Restoring, membership.RestoreIncomplete)
		case record.Restored:
			if !s.replacing {
				s.reload()
			}
			s.gate.Set(coherence.Restoring, "")
			s.config.OnDocument("", "")
			s.Cluster.NotifyClusterID() // it may be a snapshot of another member
		}
	}
}

// tellStored says that a session is there, or has changed.
func (s *Store) tellStored(e record.SessionStored) {
	if s.config.OnSession == nil {
		return
	}
	event := session.Event{
		Kind: session.EventChanged, Session: e.Session, Changed: e.Changed, Index: e.Index, At: s.config.Now(), Local: s.actor.Term() != 0,
	}
	if e.New {
		event.Kind, event.At = session.EventCreated, e.Session.Created
	}
	s.config.OnSession(event)
}

// tellEnded says that a session has ended.
func (s *Store) tellEnded(e record.SessionGone) {
	if s.config.OnSession != nil {
		s.config.OnSession(session.Event{
			Kind: session.EventEnded, Session: e.Session, Reason: e.Reason, Index: e.Index, At: e.At, Local: s.actor.Term() != 0,
		})
	}
}

// installing closes the gate while a snapshot of another member takes the
// store's place.
func (s *Store) installing(running bool) {
	s.replacing = running
	if running {
		s.gate.Set(coherence.Installing, "this member is catching up")
		return
	}
	s.reload()
	s.gate.Set(coherence.Installing, "")
}

// reload reads the denials when everything in the store is new.
func (s *Store) reload() {
	if err := s.Denials.load(); err != nil {
		s.gate.Fail(err)
	}
}
