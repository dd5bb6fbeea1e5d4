package wire

import (
	"encoding/json"
	"errors"
	"math"
	"strings"
	"time"
)

// ClusterMember describes one member (server process) in the operator's list of cluster members.
type ClusterMember struct {
	// ID identifies the member's data directory, and stays the same across restarts. Process
	// identifies the current run of the member's process, and changes at each restart. Process is
	// empty if unknown.
	ID      string `json:"_id"`
	Process string `json:"member"`
	Name    string `json:"name"`
	// Address is the HOST:PORT for cluster traffic, and HTTP is the HOST:PORT for clients. Each is
	// empty if unknown.
	Address string `json:"address"`
	HTTP    string `json:"http"`
	Voter   bool   `json:"voter"`
	Leader  bool   `json:"leader"`
	// Zone is the member's availability zone. It is empty if the member has none or it is unknown.
	Zone string `json:"zone,omitempty"`
	// Standby is true for a member of a standby site, which receives the raft log but serves no
	// clients.
	Standby bool `json:"standby,omitempty"`
	// ClockSkewed is true if the member is alive but serves no clients, because its clock differs
	// too much from the majority's.
	ClockSkewed bool `json:"clockSkewed,omitempty"`
	// Self is true for the member that served this request.
	Self bool `json:"self"`
	// State is the member's liveness as the responding member sees it: alive, left the cluster,
	// dead or unknown. Its values are the constants MemberAlive, MemberLeft, MemberDead and
	// MemberUnknown.
	State string `json:"state"`
	// Disk is the level of free disk space: "plenty", "low" (no new data is stored) or "full" (all
	// writes are refused). It is empty if unknown.
	Disk string `json:"disk"`
	// Lease is the number of seconds left on the member's read lease from the leader, or 0 if the
	// lease has expired. Lag is the number of raft log entries by which the member is behind the
	// leader. Each is nil if unknown.
	Lease *float64 `json:"lease"`
	Lag   *uint64  `json:"lag"`
	// Waiting is the number of logins in progress in the member's memory, including copies of other
	// members' logins. Outstanding is the number of logins whose state the member has not finished
	// copying to other members. Each is nil if unknown.
	Waiting     *int64 `json:"waiting"`
	Outstanding *int64 `json:"outstanding"`
	// LastSeen is when the member that served this request last heard from the listed member, or
	// nil if it never has.
	LastSeen *time.Time `json:"lastSeen"`
	// Sees lists the names of the members that this member considers alive.
	Sees []string `json:"sees"`
	// Protocol is the newest version of the cluster protocol that the member supports. Version is
	// the version of the member's binary, or empty if unknown.
	Protocol int    `json:"protocol"`
	Version  string `json:"version"`
	// FeatureLevel is the cluster's feature level. It is set only for the member that served this
	// request. BlocksFeatureLevel is the reason why the listed member keeps the level from rising,
	// such as "is not running", or empty if it does not.
	FeatureLevel       int    `json:"featureLevel,omitempty"`
	BlocksFeatureLevel string `json:"blocksFeatureLevel,omitempty"`
	// Median is the member's typical login latency in seconds: the median time to verify a password
	// plus the median time to store a session, over the last few minutes. It excludes hashes
	// imported from other systems and work that depends on the journey. It is nil if there were no
	// logins or the value is unknown.
	Median *float64 `json:"median,omitempty"`
	// Flush is the median duration of a disk flush (fsync) over the last few minutes, in seconds.
	// It is nil if there were no flushes or the value is unknown.
	Flush *float64 `json:"flush,omitempty"`
	// RoundTrip is the member's network round trip to the leader or, for the leader, to the nearest
	// quorum of voters, in seconds. It is nil if it is unknown.
	RoundTrip *float64 `json:"roundTrip,omitempty"`
	// ReadIndex is true if the member is too slow to hold a read lease. To avoid stale reads, it
	// then asks the leader for the commit index before each batch of reads (raft's ReadIndex
	// method).
	ReadIndex bool `json:"readIndex,omitempty"`
	// Mail reports whether the member's journeys can send email. It is set only for the member that
	// served this request.
	Mail *bool `json:"mail,omitempty"`
}

// Release returns Version for display. Releases before 0.4.0 report a Go pseudo-version, of which
// Release returns only the commit.
func (m *ClusterMember) Release() string {
	if pseudoVersion, ok := strings.CutPrefix(m.Version, "v0.0.0-"); ok {
		if _, commit, ok := strings.Cut(pseudoVersion, "-"); ok {
			return commit
		}
	}
	return m.Version
}

// Values of ClusterMember.State. A member is "left" if it announced its departure, and "dead" if it
// stopped responding.
const (
	MemberAlive   = "alive"
	MemberLeft    = "left"
	MemberDead    = "dead"
	MemberUnknown = "unknown"
)

// Values of ClusterMember.Disk.
const (
	DiskPlenty = "plenty"
	DiskLow    = "low"
	DiskFull   = "full"
)

// Seconds converts d to seconds for an API response, rounded to the millisecond. A negative
// duration becomes 0.
func Seconds(d time.Duration) *float64 {
	seconds := math.Round(max(d.Seconds(), 0)*1000) / 1000
	return &seconds
}

// Moment converts t to a timestamp for an API response: UTC, truncated to the millisecond. It
// returns nil for the zero time.
func Moment(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	t = t.UTC().Truncate(time.Millisecond)
	return &t
}

// KeyRing describes all generations of the cluster's keys for one purpose, in the operator's list
// of keys.
type KeyRing struct {
	// Purpose names what this set of keys is used for, such as "authid" for signing the tokens of
	// logins in progress.
	Purpose string `json:"_id"`
	// Private lists the algorithms for which the keys currently in use include a private key.
	Private     []string        `json:"private"`
	Generations []KeyGeneration `json:"generations"`
}

// KeyGeneration describes one generation of the keys in a KeyRing. Each rotation adds a generation.
type KeyGeneration struct {
	Number uint32 `json:"number"`
	// State is the stage of this generation of keys in a key rotation: "announced" (accepted, but
	// not used for new tokens yet), "active" (used for new tokens) or "accepted" (replaced, but
	// still valid for existing tokens).
	State string `json:"state"`
	// Since is when a key rotation introduced this generation of keys, or nil for the first
	// generation. Until is when the keys stop being accepted, or nil if no end is set.
	Since *time.Time `json:"since"`
	Until *time.Time `json:"until"`
}

// Values of KeyGeneration.State.
const (
	KeyAnnounced = "announced"
	KeyActive    = "active"
	KeyAccepted  = "accepted"
)

// KeyRotation is the body of a request to rotate the cluster's keys.
type KeyRotation struct {
	// Purposes selects the keys to rotate by what they are used for, such as "authid". An empty
	// list rotates all keys.
	Purposes []string
	// Keep is how long the replaced keys remain accepted after a key rotation. Nil means the
	// maximum lifetime of the tokens that they protect.
	Keep *time.Duration
}

var (
	errInvalidPurposes = errors.New("purposes must be a list of strings")
	errInvalidKeep     = errors.New(`keep must be a duration that is not negative, such as "24h"`)
)

// MarshalJSON encodes k in the form {"purposes":["authid"],"keep":"24h0m0s"} and omits empty
// fields.
func (k KeyRotation) MarshalJSON() ([]byte, error) {
	body := struct {
		Purposes []string `json:"purposes,omitempty"`
		Keep     string   `json:"keep,omitempty"`
	}{Purposes: k.Purposes}
	if k.Keep != nil {
		body.Keep = k.Keep.String()
	}
	return json.Marshal(body)
}

// DecodeKeyRotation parses the body of a key rotation request, as KeyRotation.MarshalJSON writes
// it. An empty body requests the rotation of all keys.
func DecodeKeyRotation(body []byte) (KeyRotation, error) {
	var out KeyRotation
	if len(body) == 0 {
		return out, nil
	}
	err := Members(body, func(name, value []byte) error {
		switch string(name) {
		case "purposes":
			if json.Unmarshal(value, &out.Purposes) != nil {
				return errInvalidPurposes
			}
		case "keep":
			var s string
			err := json.Unmarshal(value, &s)
			keep, parseErr := time.ParseDuration(s)
			if err != nil || parseErr != nil || keep < 0 {
				return errInvalidKeep
			}
			out.Keep = &keep
		}
		return nil
	})
	return out, err
}
