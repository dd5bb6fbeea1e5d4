package changelog

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Page sizes of a query.
const (
	DefaultLimit = 50
	MaxLimit     = 500
	// maxPageBytes ends a page early if its changes are large.
	maxPageBytes = 256 << 10
)

// Query selects changes. Its zero fields match all changes.
type Query struct {
	// Within is a realm's path, and selects that realm and its sub-realms. The API takes it from the
	// request's URL.
	Within string
	// Kind is one of Kinds. Object matches a substring of an object's ID or name, and Author matches an
	// author's whole name. Object and Author ignore case.
	Kind, Object, Author string
	Via                  Via
	// Since and Until limit the time of the changes, inclusively.
	Since, Until time.Time
	// ID selects one change. After selects the changes that are older than the one with this ID.
	ID, After string
	// Limit is the largest number of changes on a page. Zero means DefaultLimit.
	Limit int
}

// Values returns q as URL query parameters, without Within.
func (q Query) Values() url.Values {
	values := url.Values{}
	for name, value := range map[string]string{
		"kind": q.Kind, "object": q.Object, "author": q.Author, "via": string(q.Via), "id": q.ID, "_pagedResultsCookie": q.After,
		"since": formatTime(q.Since), "until": formatTime(q.Until), "_pageSize": strconv.Itoa(cmp.Or(q.Limit, DefaultLimit)),
	} {
		if value != "" {
			values.Set(name, value)
		}
	}
	return values
}

func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.Format(time.RFC3339Nano)
}

// ParseQuery is the inverse of Query.Values. get returns the value of a parameter. A page size above
// MaxLimit is reduced.
func ParseQuery(get func(name string) string) (q Query, err error) {
	q = Query{Kind: get("kind"), Object: get("object"), Author: get("author"), Via: Via(get("via")), ID: get("id"), After: get("_pagedResultsCookie")}
	if q.Kind != "" && !slices.Contains(Kinds(), q.Kind) {
		return q, fmt.Errorf("the kind %.40q is not one of %s", q.Kind, strings.Join(Kinds(), ", "))
	}
	if q.Via != "" && !slices.Contains(Vias(), q.Via) {
		return q, fmt.Errorf("the interface %.40q is not one of %s", q.Via, Vias())
	}
	if q.Since, err = parseTime(get("since")); err != nil {
		return q, err
	}
	if q.Until, err = parseTime(get("until")); err != nil {
		return q, err
	}
	size := cmp.Or(get("_pageSize"), strconv.Itoa(DefaultLimit))
	if q.Limit, err = strconv.Atoi(size); err != nil || q.Limit < 1 {
		return q, fmt.Errorf("the page size %.40q is not a positive integer", size)
	}
	q.Limit = min(q.Limit, MaxLimit)
	return q, nil
}

func parseTime(value string) (time.Time, error) {
	if value == "" {
		return time.Time{}, nil
	}
	t, err := time.Parse(time.RFC3339, value)
	if err != nil {
		return t, fmt.Errorf("%.40q is not a time such as 2026-03-01T12:00:00Z", value)
	}
	return t, nil
}

// Search collects one page of a query's results from stored changes, which the caller passes to Visit
// in the order of their IDs, beginning at FirstID.
type Search struct {
	// FirstID and LastID are the range of IDs that can match, inclusively.
	FirstID, LastID string
	Page            Page

	query          Query
	within         string
	author         string
	kind, object   []byte
	collectedBytes int
}

// NewSearch starts a search for q.
func NewSearch(q Query) *Search {
	s := &Search{
		LastID: NewID(q.Since, math.MaxUint32), query: q, within: strings.TrimSuffix(escapeKey(q.Within), "/") + "/",
		author: searchText(q.Author), object: []byte(searchText(q.Object)),
	}
	if q.Kind != "" {
		s.kind = []byte(" " + q.Kind + " ")
	}
	if !q.Until.IsZero() {
		s.FirstID = NewID(q.Until, 0)
	}
	if q.After != "" {
		s.FirstID = max(s.FirstID, q.After+"\x00")
	}
	if q.ID != "" {
		s.FirstID, s.LastID = max(s.FirstID, q.ID), min(s.LastID, q.ID)
	}
	return s
}

// Visit adds a stored change to the page if it matches, and reports whether the search continues. It
// skips a change that it cannot decode, such as one from a later release.
func (s *Search) Visit(id string, stored []byte) bool {
	if id > s.LastID {
		return false
	}
	if keys, _, err := split(stored); err != nil || !s.matches(keys) {
		return true
	}
	if found := s.Page.Changes; len(found) == cmp.Or(s.query.Limit, DefaultLimit) || s.collectedBytes > maxPageBytes {
		s.Page.Next = found[len(found)-1].ID
		return false
	}
	if c, err := Decode(stored); err == nil {
		s.Page.Changes, s.collectedBytes = append(s.Page.Changes, c), s.collectedBytes+len(stored)
	}
	return true
}

func (s *Search) matches(keys [][]byte) bool {
	return strings.HasPrefix(string(keys[keyRealm])+"/", s.within) &&
		(s.query.Via == "" || string(keys[keyVia]) == string(s.query.Via)) &&
		(s.author == "" || string(keys[keyAuthor]) == s.author) &&
		bytes.Contains(keys[keyKinds], s.kind) && bytes.Contains(keys[keyObjects], s.object)
}
