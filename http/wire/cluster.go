package wire

import (
	"encoding/json"
	"errors"
	"math"
	"strings"
	"time"
)

// ClusterMember is a member of the cluster in the operator's listing.
type ClusterMember struct {
	// ID names the member's data folder. Process names the run of the process
	// that uses it, empty when none is known.
	ID      string `json:"_id"`
	Process string `json:"member"`
	Name    string `json:"name"`
	// Address is where other members reach it, HTTP where clients do; HOST:PORT,
	// empty when not known.
	Address string `json:"address"`
	HTTP    string `json:"http"`
	Voter   bool   `json:"voter"`
	Leader  bool   `json:"leader"`
	// Self is set for the member that answers.
	Self bool `json:"self"`
	// State is alive, left, dead or unknown.
	State string `json:"state"`
	// Disk is how much room there is on its disk: plenty, low, when nothing new is stored, or
	// full, when nothing is written. Empty when not known.
	Disk string `json:"disk"`
	// Lease is for how many more seconds the leader lets it answer reads, 0 when
	// that is over; Lag is how many entries of the log it is behind the leader.
	// Nil when not known.
	Lease *float64 `json:"lease"`
	Lag   *uint64  `json:"lag"`
	// Waiting are the journeys that wait for their client in the member's
	// memory, as replicas too; Outstanding those that it has still to give the
	// replicas they ought to have. Nil when not known.
	Waiting     *int64 `json:"waiting"`
	Outstanding *int64 `json:"outstanding"`
	// LastSeen is when the member that answers heard of it last; nil for never.
	LastSeen *time.Time `json:"lastSeen"`
	// Sees are the names of the members that it calls alive.
	Sees []string `json:"sees"`
	// Protocol is the newest version of the protocol between members that it
	// speaks, Version that of its program, empty when not known.
	Protocol int    `json:"protocol"`
	Version  string `json:"version"`
	// Median is how many seconds a login takes it: what half of the checks of a password took at
	// most in the last minutes, and half of the sessions that were stored. Hashes that other
	// systems made do not count, nor what differs from journey to journey. Nil when nobody has
	// logged in, or it is not known.
	Median *float64 `json:"median,omitempty"`
	// Flush is how many seconds half of the flushes of its disk took at most in the last minutes;
	// nil when there were none, or it is not known.
	Flush *float64 `json:"flush,omitempty"`
	// Mail says whether its journeys can send mails, which a member knows of itself alone.
	Mail *bool `json:"mail,omitempty"`
}

// Release returns Version for display. Releases before 0.4.0 report a Go pseudo-version, of which
// Release returns only the commit.
func (m *ClusterMember) Release() string {
	if made, ok := strings.CutPrefix(m.Version, "v0.0.0-"); ok {
		if _, commit, ok := strings.Cut(made, "-"); ok {
			return commit
		}
	}
	return m.Version
}

// The states of a member. One that left said so; a dead one went silent.
const (
	MemberAlive   = "alive"
	MemberLeft    = "left"
	MemberDead    = "dead"
	MemberUnknown = "unknown"
)

// The states of a member's disk.
const (
	DiskPlenty = "plenty"
	DiskLow    = "low"
	DiskFull   = "full"
)

// Seconds is a duration as listings have it, to the millisecond: what is over is 0.
func Seconds(d time.Duration) *float64 {
	seconds := math.Round(max(d.Seconds(), 0)*1000) / 1000
	return &seconds
}

// Moment is a time as listings have it, to the millisecond; nil for the zero time.
func Moment(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	t = t.UTC().Truncate(time.Millisecond)
	return &t
}

// KeyRing is the keys for one purpose in the operator's listing.
type KeyRing struct {
	// Purpose is what they are for, "authid".
	Purpose string `json:"_id"`
	// Private names the algorithms that the active generation has private keys
	// for.
	Private     []string        `json:"private"`
	Generations []KeyGeneration `json:"generations"`
}

// KeyGeneration is one generation of keys.
type KeyGeneration struct {
	Number uint32 `json:"number"`
	// State is announced (accepted, but not used yet), active or accepted.
	State string `json:"state"`
	// Since is when it was announced, nil for the first; Until is when it is not
	// accepted any more, nil for no end.
	Since *time.Time `json:"since"`
	Until *time.Time `json:"until"`
}

// The states of a generation.
const (
	KeyAnnounced = "announced"
	KeyActive    = "active"
	KeyAccepted  = "accepted"
)

// KeyRotation asks for new generations.
type KeyRotation struct {
	// Purposes to rotate; empty for all.
	Purposes []string
	// Keep is how long generations before are accepted, nil for as long as what
	// they protect may live.
	Keep *time.Duration
}

var (
	errPurposes = errors.New("purposes must be a list of strings")
	errKeep     = errors.New(`keep must be a duration that is not negative, such as "24h"`)
)

// MarshalJSON writes {"purposes":["authid"],"keep":"24h0m0s"}; what is empty is
// left out.
func (k KeyRotation) MarshalJSON() ([]byte, error) {
	form := struct {
		Purposes []string `json:"purposes,omitempty"`
		Keep     string   `json:"keep,omitempty"`
	}{Purposes: k.Purposes}
	if k.Keep != nil {
		form.Keep = k.Keep.String()
	}
	return json.Marshal(form)
}

// DecodeKeyRotation reads what MarshalJSON writes; an empty body asks for all.
func DecodeKeyRotation(body []byte) (KeyRotation, error) {
	var out KeyRotation
	if len(body) == 0 {
		return out, nil
	}
	err := Members(body, func(name, value []byte) error {
		switch string(name) {
		case "purposes":
			if json.Unmarshal(value, &out.Purposes) != nil {
				return errPurposes
			}
		case "keep":
			var text string
			err := json.Unmarshal(value, &text)
			keep, wrong := time.ParseDuration(text)
			if err != nil || wrong != nil || keep < 0 {
				return errKeep
			}
			out.Keep = &keep
		}
		return nil
	})
	return out, err
}
