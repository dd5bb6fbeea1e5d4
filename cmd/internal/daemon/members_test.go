package daemon

import (
	"testing"

	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// Every member reports the release and the median login time of all members.
func TestMembersReportReleaseAndLoginTime(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts three members on real sockets")
	t.Parallel()
	all := startThreeServers(t)
	for _, s := range all[1:] {
		s.token()
	}
	for _, s := range all {
		listed, err := s.newMemberAdmin().Members(t.Context())
		if err != nil || len(listed) != len(all) {
			t.Fatalf("%d members, %v", len(listed), err)
		}
		for _, m := range listed {
			if m.State != wire.MemberAlive || m.Version != "1.2.3" {
				t.Errorf("%s reports that %s is %s and runs %q", s.config.Name, m.Name, m.State, m.Version)
			}
			if asked := m.Name != "m1"; asked != (m.Median != nil) {
				t.Errorf("%s reports the median login time %v for %s; want one only for members that had logins", s.config.Name, m.Median, m.Name)
			}
		}
	}
}
