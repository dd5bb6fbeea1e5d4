package clientstatus

import "time"

// Snapshot holds the successful requests that a Recorder retains across a restart. It omits refusals, which
// anyone can cause, and which a restart may have cured.
type Snapshot struct {
	Since   time.Time     `json:"since"`
	Clients []SavedClient `json:"clients"`
}

// SavedClient is the record of one client. Its logins end on Day, which counts from 1970.
type SavedClient struct {
	Key
	Activity
	Day int64 `json:"day"`
}

// Save passes a snapshot to write, unless nothing has changed since write last succeeded.
func (r *Recorder) Save(write func(Snapshot) error) error {
	s, isChanged := r.takeSnapshot()
	if !isChanged {
		return nil
	}
	err := write(s)
	if err != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.isChanged = true
	}
	return err
}

func (r *Recorder) takeSnapshot() (s Snapshot, isChanged bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.isChanged {
		return s, false
	}
	r.isChanged = false
	s.Since = r.started
	for key, u := range r.usage {
		s.Clients = append(s.Clients, SavedClient{Key: key, Activity: u.Activity, Day: u.day})
	}
	return s, true
}

// Restore continues from a snapshot. It must be called before the first request is recorded.
func (r *Recorder) Restore(s Snapshot) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.started = s.Since
	for _, c := range s.Clients {
		r.usage.Put(c.Key, &usage{Activity: c.Activity, day: c.Day}, maxClients)
	}
}
