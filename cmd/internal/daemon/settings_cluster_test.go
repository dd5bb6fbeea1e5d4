package daemon

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/password"
)

// startThreeServers starts a cluster of three members.
func startThreeServers(t *testing.T, changes ...func(*config.Config)) []*testServer {
	t.Helper()
	founder := testConfig(t, func(c *config.Config) { c.Name, c.Cluster.Addr = "m1", "127.0.0.1:0" })
	for _, change := range changes {
		change(&founder.Config)
	}
	founder.Build.Version = "1.2.3"
	founder.Hashing = password.Params{Memory: 64, Time: 1, Threads: 1}
	all := []*testServer{{member: start(t, founder, nil), t: t}}
	for _, name := range []string{"m2", "m3"} {
		c := founder
		c.Name, c.Data, c.Cluster.Join = name, t.TempDir(), []string{all[0].ClusterAddr()}
		all = append(all, &testServer{member: start(t, c, nil), t: t})
	}
	last := all[len(all)-1].demo.Password // each start replaces the demo users
	for _, s := range all {
		s.demo.Password = last
		eventually(t, "the members see each other", func() bool { return len(s.links.View().Members()) == len(all) })
	}
	return all
}

// eventually waits until a condition is true, and fails the test after 30 seconds.
func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	look := time.NewTicker(2 * time.Millisecond)
	defer look.Stop()
	late := time.After(30 * time.Second)
	for !holds() {
		select {
		case <-look.C:
		case <-late:
			t.Fatalf("timed out waiting until: %s", what)
		}
	}
}

// A setting that is written on any member is in effect on every member when the request returns. This applies to
// both realm settings and global settings.
func TestSettingsOnEveryMember(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts three members on real sockets")
	t.Parallel()
	all := startThreeServers(t)
	seconds := func(s *testServer) float64 {
		claims := s.claims(s.begin(""))
		return claims["exp"].(float64) - claims["iat"].(float64)
	}
	for round := range 12 {
		minutes := 6 + round
		writer := all[round%len(all)]
		body := fmt.Sprintf(`{"trees":{"authenticationSessionsMaxDuration":%d}}`, minutes)
		if round%2 == 0 {
			writer.write(realm.DocumentAuthentication, body, false)
		} else {
			writer.do("DELETE", settingsPath(realm.DocumentAuthentication, false), "", writer.operatorHeader()...)
			writer.write(realm.DocumentAuthentication, `{"defaults":`+body+`}`, true)
		}
		for i, s := range all {
			if got := seconds(s); got < float64(minutes*60)-1 || got > float64(minutes*60)+1 {
				t.Errorf("round %d: member %d uses %v seconds, want %d", round, i+1, got, minutes*60)
			}
		}
		name := fmt.Sprint("sid", round)
		writer.write(realm.DocumentServerSecurity, `{"amconfig.header.cookie":{"com.iplanet.am.cookie.name":"`+name+`"}}`, true)
		for i, s := range all {
			if a := s.login(); a.cookie(name+"=") == "" {
				t.Errorf("round %d: member %d sets %q", round, i+1, a.header["Set-Cookie"])
			}
		}
	}
}

// A realm setting determines how many members store a replica of each login.
func TestReplicasOfARealm(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts three members on real sockets")
	t.Parallel()
	all := startThreeServers(t)
	held := func() (n int64) {
		for _, s := range all {
			n += int64(s.journeys.Metrics().Waiting)
		}
		return n
	}
	for _, replicas := range []int64{1, 3, 1} {
		all[1].set(realm.DocumentSojourn, fmt.Sprintf(`{"journeys":{"replicas":%d}}`, replicas))
		before := held()
		step := all[0].begin("Retry")
		answer := strings.NewReplacer(`{"name":"IDToken1","value":""}`, `{"name":"IDToken1","value":"demo"}`,
			`{"name":"IDToken2","value":""}`, `{"name":"IDToken2","value":"wrong"}`).Replace(step.text)
		if again := all[0].do("POST", alphaPath+"/authenticate", answer); !strings.Contains(again.text, "callbacks") {
			t.Fatalf("%d %s", again.status, again.text)
		}
		eventually(t, fmt.Sprintf("%d replicas", replicas), func() bool { return held() == before+replicas })
	}
}
