package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"sojourn/cmd/internal/config"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// expect checks a finding's severity and part of its text. A finding must have a remedy unless it is OK.
func expect(t *testing.T, got Finding, verdict Severity, says string) {
	t.Helper()
	if got.Severity != verdict || !strings.Contains(got.Message+"; "+got.Remedy, says) || (got.Remedy == "") != (verdict == OK) {
		t.Errorf("got %+v, want %s: %s", got, verdict, says)
	}
}

func TestHTTPS(t *testing.T) {
	for _, tt := range []struct {
		settings map[string]string
		verdict  Severity
		says     string
	}{
		{nil, OK, "only from this machine"},
		{map[string]string{"http.addr": ":8080"}, Warning, "set http.tlsCert, or set http.publicURL"},
		{map[string]string{"http.publicURL": "http://login.example.com"}, Warning, "uses plain HTTP"},
		{map[string]string{"http.publicURL": "http://[::1]:8080", "http.addr": ":8080"}, OK, "only from this machine"},
		{map[string]string{"http.publicURL": "https://login.example.com", "http.addr": ":8080"}, OK, "uses HTTPS"},
		{map[string]string{"http.publicURL": "https://login.example.com", "cookie.secure": "false"}, Warning, "cookie.secure is false"},
		{map[string]string{"http.tlsCert": "c", "http.hsts": "0s"}, Warning, "http.hsts is 0s"},
	} {
		c, err := config.Load(config.Sources{Flags: tt.settings})
		if err != nil {
			t.Fatal(err)
		}
		found := CheckHTTPS(c.Config)
		if len(found) != 1 {
			t.Errorf("%v: %+v", tt.settings, found)
		}
		expect(t, found[0], tt.verdict, tt.says)
	}
}

func TestApplications(t *testing.T) {
	for _, tt := range []struct {
		publicURL, cluster string
		verdict            Severity
		says               string
	}{
		{"", "", OK, "use this server's listen address"},
		{"https://login.example.com", "10.0.0.1:7946", OK, "at https://login.example.com"},
		{"", "10.0.0.1:7946", Warning, "set http.publicURL to the same value on all members"},
	} {
		expect(t, CheckPublicURL(config.Config{HTTP: config.HTTP{PublicURL: tt.publicURL}, Cluster: config.Cluster{Addr: tt.cluster}}), tt.verdict, tt.says)
	}
}

func TestClocks(t *testing.T) {
	ahead := func(by time.Duration) string {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Date", time.Now().Add(by).UTC().Format(http.TimeFormat))
		}))
		t.Cleanup(s.Close)
		return s.URL
	}
	closed := httptest.NewServer(http.NotFoundHandler())
	closed.Close()
	for _, tt := range []struct {
		name    string
		urls    map[string]string
		verdict Severity
		says    string
	}{
		{"alike", map[string]string{"m1": ahead(0), "m2": ahead(0)}, OK, "3 clocks agree"},
		{"one is ahead", map[string]string{"m1": ahead(0), "m2": ahead(10 * time.Second)}, Warning, "the clock of m2 is "},
		{"one is behind", map[string]string{"m1": ahead(-time.Hour), "m2": ahead(0)}, Failure, "of m1; synchronize"},
		{"nobody answers", map[string]string{"m1": closed.URL}, OK, "no other clock"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			expect(t, CheckClockSkew(t.Context(), time.Now, http.DefaultTransport.RoundTrip, tt.urls), tt.verdict, tt.says)
		})
	}
}

func TestPorts(t *testing.T) {
	taken, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	half, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0") // a port that is free for TCP
	if err != nil {
		t.Fatal(err)
	}
	packets, err := (&net.ListenConfig{}).ListenPacket(t.Context(), "udp", half.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer packets.Close()
	if err := half.Close(); err != nil {
		t.Fatal(err)
	}
	dial := (&net.Dialer{}).DialContext
	expect(t, CheckPort(t.Context(), "http.addr", "127.0.0.1:0", true), OK, "is free")
	expect(t, CheckPort(t.Context(), "http.addr", taken.Addr().String(), false), Failure, "stop the process that uses the port")
	expect(t, CheckPort(t.Context(), "cluster.addr", packets.LocalAddr().String(), true), Failure, "cluster.addr: listen udp")
	expect(t, CheckPort(t.Context(), "http.addr", packets.LocalAddr().String(), false), OK, "is free")
	expect(t, CheckPeer(t.Context(), dial, taken.Addr().String()), OK, "is reachable")
	expect(t, CheckPeer(t.Context(), dial, packets.LocalAddr().String()), Warning, "refused")
}

func TestSecret(t *testing.T) {
	read := func(err error) func() (bool, error) { return func() (bool, error) { return false, err } }
	expect(t, CheckSecretFile("s", read(nil)), OK, "s is a valid cluster secret")
	expect(t, CheckSecretFile("s", read(fs.ErrNotExist)), Failure, "sojourn keys new s")
	expect(t, CheckSecretFile("s", read(errors.New("others may read it"))), Failure, "others may read it")
	expect(t, CheckSecretFile("s", func() (bool, error) { return true, nil }), Failure, "not the secret that the data directory was last used with")
	expect(t, CheckSecretMatches("URL", nil), OK, "URL")
	expect(t, CheckSecretMatches("URL", &client.Error{Status: http.StatusUnauthorized}), Failure, "differs from that of the member at URL")
	expect(t, CheckSecretMatches("URL", errors.New("nobody there")), Failure, "nobody there")
}

func TestMembers(t *testing.T) {
	alive := wire.ClusterMember{ID: "11", Name: "m1", State: wire.MemberAlive, Protocol: 2}
	dead := wire.ClusterMember{ID: "22", Name: "m2", State: wire.MemberDead}
	found := CheckMembers([]wire.ClusterMember{alive, dead})
	expect(t, found[0], OK, "m1")
	expect(t, found[1], Warning, "sojourn members remove 22")
	alive.Voter, dead.Voter = true, true
	found = CheckMembers([]wire.ClusterMember{alive, dead})
	expect(t, found[0], Failure, "no quorum: 1 of 2 voting members are reachable, and 2 are required")
	if strings.Contains(found[2].Remedy, "remove") {
		t.Errorf("the remedy advises removing a member, which is refused without a quorum: %s", found[2].Remedy)
	}
	low := alive
	low.Disk = wire.DiskLow
	found = CheckMembers([]wire.ClusterMember{alive, low})
	expect(t, found[0], Warning, "2 members have the same name, m1")
	expect(t, found[2], Failure, "the disk of m1")

	older := alive
	older.Name, older.Protocol = "m3", 1
	alive.Version = "1.0"
	expect(t, CheckVersions([]wire.ClusterMember{alive, dead}), OK, "all members run Sojourn 1.0")
	older.Version = "0.9"
	expect(t, CheckVersions([]wire.ClusterMember{alive, older}), Warning, "m1 1.0, m3 0.9")
}

// A member is reported as slow only if there are other members to compare it with.
func TestSlowMember(t *testing.T) {
	for name, tt := range map[string]struct {
		medians []float64 // negative: not known
		slow    string
	}{
		"all alike":                       {[]float64{0.04, 0.05, 0.09}, ""},
		"one of three":                    {[]float64{0.04, 0.4, 0.05}, "m1 is slow: a login takes 0.400 s, compared with 0.050 s on other members"},
		"one of two":                      {[]float64{0.4, 0.05}, "m0 is slow"},
		"all wait for the one that leads": {[]float64{0.4, 0.41, 0.42}, ""},
		"too quick for anybody to care":   {[]float64{0.001, 0.03, 0.001}, ""},
		"nobody logs in at the others":    {[]float64{0.4, -1, -1}, ""},
	} {
		var all []wire.ClusterMember
		for i, median := range tt.medians {
			m := wire.ClusterMember{Name: fmt.Sprint("m", i), State: wire.MemberAlive, Voter: true}
			if median >= 0 {
				m.Median = &median
			}
			all = append(all, m)
		}
		found := CheckCluster(all)
		if tt.slow == "" {
			if len(found) > 0 {
				t.Errorf("%s: %v", name, found)
			}
			continue
		}
		if len(found) != 1 {
			t.Errorf("%s: %v", name, found)
			continue
		}
		expect(t, found[0], Warning, tt.slow)
	}
	disks := []wire.ClusterMember{{Name: "m1", Flush: new(0.06)}, {Name: "m2", Flush: new(0.002)}, {Name: "m3", Flush: new(0.001)}}
	if found := CheckCluster(disks); len(found) != 1 {
		t.Errorf("a slow disk: %v", found)
	} else {
		expect(t, found[0], Warning, "the disk of m1 is slow: a flush takes 0.060 s, compared with 0.002 s on other members")
	}
}

func TestDisk(t *testing.T) {
	dir := t.TempDir()
	expect(t, CheckDisk(filepath.Join(dir, "not", "there"), 1)[0], OK, dir)
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("the check left files behind: %v, %v", left, err)
	}
	expect(t, CheckDisk(dir, math.MaxInt64)[0], Failure, "limits.minFreeDisk")
}

func TestMemory(t *testing.T) {
	none := func() (uint64, error) { return 0, memlimit.ErrNoLimit }
	expect(t, CheckMemoryLimit(math.MaxInt64, none), OK, "no container")
	expect(t, CheckMemoryLimit(math.MaxInt64, memlimit.Limit(1<<30)), OK, "1GiB")
	expect(t, CheckMemoryLimit(900<<20, memlimit.Limit(1<<30)), OK, "1GiB")
	expect(t, CheckMemoryLimit(2<<30, memlimit.Limit(1<<30)), Failure, "GOMEMLIMIT is 2GiB")
	expect(t, CheckMemoryLimit(math.MaxInt64, memlimit.Limit(64<<20)), Warning, "128MiB or more")
}

func TestConfiguration(t *testing.T) {
	expect(t, ConfigError(config.Problem{Key: "http.addr", Message: "is wrong"}), Failure, "http.addr: is wrong")
	expect(t, ConfigWarning(config.Problem{Key: "http.addr", Message: "few can reach it"}), Warning, "few can reach it; set http.addr")
}

func TestMail(t *testing.T) {
	ask := func(err error) func(context.Context) error { return func(context.Context) error { return err } }
	server := config.Mail{Host: "smtp.example.com", TLS: "starttls"}
	expect(t, CheckSMTP(t.Context(), server, ask(nil)), OK, "smtp.example.com:587 is reachable")
	expect(t, CheckSMTP(t.Context(), server, ask(errors.New("no STARTTLS"))), Failure, "no STARTTLS")
}

func TestDirectory(t *testing.T) {
	expect(t, CheckDirectory("/alpha", "ldap://x", nil), OK, "ldap://x of realm /alpha")
	expect(t, CheckDirectory("/alpha", "ldap://x", errors.New("no such account")), Failure, "no such account")
}
