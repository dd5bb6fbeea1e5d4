package secret

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// The cluster secret is rotated in three steps. After each step, the operator distributes the new
// secret file and performs a rolling restart. The file contains the active secret without a prefix,
// and each other secret on a line that starts with its state:
//
//	before     after
//	A          A, next B       all members accept B
//	A, next B  B, old A        all members use B
//	B, old A   B, kept A       A no longer authenticates anyone
//
// Members that are one step apart accept each other. Whatever was created with A stays valid:
// signing and encryption keys, data directories and backups.
const (
	stateNext = "next" // authenticates members and operators, but is not active yet
	stateOld  = "old"  // still authenticates members and operators, but is no longer active
	stateKept = "kept" // authenticates no one; retained for the keys that were derived from it
)

// maxSecrets is the maximum number of secrets in a secret file, including the active one.
const maxSecrets = 16

// ErrInconsistentLines is returned for a secret file whose "next", "old" and "kept" lines could not
// have been written by AdvanceRotation.
var ErrInconsistentLines = errors.New("secret file has inconsistent lines: change it only with \"sojourn keys change\"")

// otherSecret is an inactive secret in a secret file: the next one or an earlier one.
type otherSecret struct {
	state   string
	encoded string
	root    []byte
}

// splitSecrets splits the content of a secret file into the base64 text of the active secret and
// the inactive secrets, in file order. The line of an inactive secret starts with its rotation
// state: "next" (about to become active), "old" (just replaced) or "kept" (retired). It is an error
// if any but the first is "next" or "old".
func splitSecrets(content []byte) (active []byte, others []otherSecret, err error) {
	for line := range bytes.Lines(content) {
		state, rest, found := strings.Cut(string(bytes.TrimSpace(line)), " ")
		if !found || state != stateNext && state != stateOld && state != stateKept {
			active = append(active, line...)
			continue
		}
		others = append(others, otherSecret{state: state, encoded: strings.TrimSpace(rest)})
	}
	rotating := 0
	for i, o := range others {
		if o.state != stateKept {
			rotating++
		}
		if o.state != stateKept && i > 0 {
			return nil, nil, ErrInconsistentLines
		}
	}
	if rotating > 1 || len(others) >= maxSecrets {
		return nil, nil, ErrInconsistentLines
	}
	return active, others, nil
}

// AdvanceRotation performs the next step of a cluster secret rotation on the content of a secret
// file, and returns the new content and the step's number. Step 1 adds a new secret, generated from
// the reader random. Step 2 makes it active, and step 3 stops accepting the old secret.
func AdvanceRotation(content []byte, random io.Reader) (updated string, step int, err error) {
	if _, err := Parse(content); err != nil {
		return "", 0, err
	}
	rawActive, others, err := splitSecrets(content)
	if err != nil {
		return "", 0, err
	}
	active := string(bytes.Join(bytes.Fields(rawActive), nil))
	switch {
	case len(others) > 0 && others[0].state == stateNext:
		step = 2
		active, others[0] = others[0].encoded, otherSecret{state: stateOld, encoded: active}
	case len(others) > 0 && others[0].state == stateOld:
		step = 3
		others[0].state = stateKept
	case len(others) == maxSecrets-1:
		return "", 0, fmt.Errorf("the limit of %d secrets is reached: restore a backup into a new cluster", maxSecrets)
	default:
		step = 1
		generated, err := Generate(random)
		if err != nil {
			return "", 0, err
		}
		others = slices.Insert(others, 0, otherSecret{state: stateNext, encoded: generated})
	}
	var b strings.Builder
	b.WriteString(active + "\n")
	for _, o := range others {
		b.WriteString(o.state + " " + o.encoded + "\n")
	}
	return b.String(), step, nil
}

// Accepted returns the secrets that authenticate members and operators. The active secret comes
// first. During a rotation, it is followed by the secret that will replace it or that it has just
// replaced.
func (s Secret) Accepted() []Secret {
	all := []Secret{s}
	if len(s.others) > 0 && s.others[0].state != stateKept {
		all = append(all, Secret{root: s.others[0].root})
	}
	return all
}

// All returns the active secret, followed by every other secret in the secret file. Existing data
// may be protected by a key from any of them.
func (s Secret) All() []Secret {
	all := []Secret{s}
	for _, o := range s.others {
		all = append(all, Secret{root: o.root})
	}
	return all
}

// DeriveAll returns the key for a purpose of each secret in All, in the same order.
func (s Secret) DeriveAll(p Purpose) (keys [][]byte) {
	for _, version := range s.All() {
		keys = append(keys, version.Derive(p))
	}
	return keys
}

// Original returns the secret that the cluster had before any rotation. Keys that must never change
// are derived from it.
func (s Secret) Original() Secret {
	if n := len(s.others); n > 0 && s.others[n-1].state != stateNext {
		return Secret{root: s.others[n-1].root}
	}
	return Secret{root: s.root}
}

// ID returns a short identifier of the secret that reveals nothing about its value.
func (s Secret) ID() string { return fmt.Sprintf("%x", s.Expand("sojourn/1/secret-id", 8)) }

// ByID returns the secret in the secret file that has the given ID. If none has, it returns the
// secret that the cluster had before any rotation. All members therefore choose the same secret,
// even if the ID was restored from another cluster's backup.
func (s Secret) ByID(id string) Secret {
	if id != "" {
		for _, candidate := range s.All() {
			if candidate.ID() == id {
				return candidate
			}
		}
	}
	return s.Original()
}
