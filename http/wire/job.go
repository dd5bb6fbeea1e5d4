package wire

import "time"

// Job is background work that is pending or has failed, such as sending an email.
type Job struct {
	ID    string `json:"_id"`
	Kind  string `json:"kind"`
	Realm string `json:"realm"`
	// State is JobPending or JobFailed.
	State string `json:"state"`
	// Subject names whom or what the job is about, and Destination the server that it calls. Both may
	// be empty.
	Subject     string    `json:"subject"`
	Destination string    `json:"destination"`
	Created     time.Time `json:"created"`
	// Attempts is the number of failed attempts, and Error describes the last failure.
	Attempts    int       `json:"attempts"`
	Error       string    `json:"error,omitempty"`
	NextAttempt time.Time `json:"nextAttempt,omitzero"`
	// Retryable is false once the job has expired.
	Retryable bool `json:"retryable"`
}

// The states of a Job.
const (
	JobPending = "pending"
	JobFailed  = "failed"
)
