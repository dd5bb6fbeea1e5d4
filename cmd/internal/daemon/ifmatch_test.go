package daemon

import (
	"fmt"
	"sync"
	"testing"

	"sojourn/internal/testenv"
)

// If two administrators update the same revision of a user concurrently, one gets 412. A delete with an outdated
// revision also gets 412.
func TestIfMatchOnUsers(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	path := alphaPath + "/users/" + s.demo.User
	for round := range 20 {
		rev := s.do("GET", path, "", s.operatorHeader()...).header.Get("Etag")
		var both sync.WaitGroup
		var statuses [2]int
		for i := range statuses {
			both.Go(func() {
				body := fmt.Sprintf(`{"givenName":["r%dw%d"]}`, round, i)
				statuses[i] = s.do("PUT", path, body, append(s.operatorHeader(), "If-Match", rev)...).status
			})
		}
		both.Wait()
		if statuses != [2]int{200, 412} && statuses != [2]int{412, 200} {
			t.Fatalf("round %d: got the statuses %v, want one 200 and one 412", round, statuses)
		}
	}
	old := s.do("GET", path, "", s.operatorHeader()...).header.Get("Etag")
	if a := s.do("PUT", path, `{"givenName":["x"]}`, s.operatorHeader()...); a.status != 200 {
		t.Fatal(a.text)
	}
	if a := s.do("DELETE", path, "", append(s.operatorHeader(), "If-Match", old)...); a.status != 412 {
		t.Errorf("delete with an outdated revision: %d %s, want 412", a.status, a.text)
	}
	now := s.do("GET", path, "", s.operatorHeader()...).header.Get("Etag")
	if a := s.do("DELETE", path, "", append(s.operatorHeader(), "If-Match", now)...); a.status != 200 {
		t.Errorf("%d %s", a.status, a.text)
	}
}

// The API's own tests use a fake document store, so they do not reach this check in changes.Recorder.
func TestIfMatchOnDeletingADocument(t *testing.T) {
	s := newTestServer(t)
	path := alphaPath + "/realm-config/authentication/authenticationtrees/nodes/MessageNode/" + extraNodeID
	outdated := s.requireOK(s.do("PUT", path, `{"message":{"en":"One"}}`, s.operatorHeader()...)).header.Get("Etag")
	current := s.requireOK(s.do("PUT", path, `{"message":{"en":"Two"}}`, s.operatorHeader()...)).header.Get("Etag")

	if a := s.do("DELETE", path, "", append(s.operatorHeader(), "If-Match", outdated)...); a.status != 412 {
		t.Fatalf("delete with an outdated revision: %d %s, want 412", a.status, a.text)
	}
	s.requireOK(s.do("GET", path, "", s.operatorHeader()...))

	s.requireOK(s.do("DELETE", path, "", append(s.operatorHeader(), "If-Match", current)...))
	if a := s.do("GET", path, "", s.operatorHeader()...); a.status != 404 {
		t.Errorf("read after the delete: %d %s, want 404", a.status, a.text)
	}
}
