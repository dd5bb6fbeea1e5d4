package secret

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// A cluster changes its secret in steps, in each of which its members are given the next text
// and restarted one after the other. The text has the secret in use as it always has, and
// each other one on a line behind the word for what it is still, or already, good for:
//
//	in use     then
//	A          A, next B       all accept B
//	A, next B  B, old A        all use B
//	B, old A   B, kept A       nobody gets in by A
//
// Members that are one step apart accept each other. What was made under A stays good: keys that
// sign and encrypt, data folders, backups.
const (
	next = "next" // lets members and operators in, and is not used yet
	old  = "old"  // lets them in, and is not used any more
	kept = "kept" // lets nobody in
)

// most is how many secrets a text may have.
const most = 16

// ErrLines says what is wrong with the lines of a secret's text.
var ErrLines = errors.New("secret file has inconsistent lines: change it only with \"sojourn keys change\"")

type other struct {
	word string
	text string
	root []byte
}

// lines parts the text of the secret in use from those of others, in their order.
func lines(text []byte) (used []byte, others []other, err error) {
	for line := range bytes.Lines(text) {
		word, rest, found := strings.Cut(string(bytes.TrimSpace(line)), " ")
		if !found || word != next && word != old && word != kept {
			used = append(used, line...)
			continue
		}
		others = append(others, other{word: word, text: strings.TrimSpace(rest)})
	}
	changing := 0
	for i, o := range others {
		if o.word != kept {
			changing++
		}
		if o.word != kept && i > 0 {
			return nil, nil, ErrLines
		}
	}
	if changing > 1 || len(others) >= most {
		return nil, nil, ErrLines
	}
	return used, others, nil
}

// Change returns the text of a secret for the next step of its change, from 1 to 3, which it
// also tells. A new secret is made from random.
func Change(text []byte, random io.Reader) (changed string, step int, err error) {
	if _, err := Parse(text); err != nil {
		return "", 0, err
	}
	bare, others, err := lines(text)
	if err != nil {
		return "", 0, err
	}
	used := string(bytes.Join(bytes.Fields(bare), nil))
	switch {
	case len(others) > 0 && others[0].word == next:
		step = 2
		used, others[0] = others[0].text, other{word: old, text: used}
	case len(others) > 0 && others[0].word == old:
		step = 3
		others[0].word = kept
	case len(others) == most-1:
		return "", 0, fmt.Errorf("the limit of %d secrets is reached: restore a backup into a new cluster", most)
	default:
		step = 1
		made, err := Generate(random)
		if err != nil {
			return "", 0, err
		}
		others = slices.Insert(others, 0, other{word: next, text: made})
	}
	var b strings.Builder
	b.WriteString(used + "\n")
	for _, o := range others {
		b.WriteString(o.word + " " + o.text + "\n")
	}
	return b.String(), step, nil
}

// Accepted are the secrets by which others get in, the one in use first.
func (s Secret) Accepted() []Secret {
	all := []Secret{s}
	if len(s.others) > 0 && s.others[0].word != kept {
		all = append(all, Secret{root: s.others[0].root})
	}
	return all
}

// All are the secrets that something may have been made under, the one in use first.
func (s Secret) All() []Secret {
	all := []Secret{s}
	for _, o := range s.others {
		all = append(all, Secret{root: o.root})
	}
	return all
}

// First is the one that the cluster had first. What must never change is derived from it.
func (s Secret) First() Secret {
	if n := len(s.others); n > 0 && s.others[n-1].word != next {
		return Secret{root: s.others[n-1].root}
	}
	return Secret{root: s.root}
}

// ID names a secret and tells nothing about it.
func (s Secret) ID() string { return fmt.Sprintf("%x", s.Expand("sojourn/1/secret-id", 8)) }

// Named is the secret with an id, or the first if there is none: so a cluster that was given the
// state of another agrees about it.
func (s Secret) Named(id string) Secret {
	if id != "" {
		for _, one := range s.All() {
			if one.ID() == id {
				return one
			}
		}
	}
	return s.First()
}
