package bench

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"flag"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"sojourn/cmd/internal/chaos/fleet"
	"sojourn/cmd/internal/cli/command"
	"sojourn/cts"
	"sojourn/cts/ctstest"
	"sojourn/cts/session"
	"sojourn/http/client"
)

var prebuiltBinary = flag.String("binary", "", "binary that BenchmarkRevocationStore measures (default: build it)") //nolint:gochecknoglobals // a test flag

// BenchmarkRevocationStore measures one member whose store holds the revocations of many OpenID
// Connect logouts. Each size takes up to several minutes, and the largest needs 8 GB of disk space.
func BenchmarkRevocationStore(b *testing.B) {
	binary := *prebuiltBinary
	if binary == "" {
		binary = filepath.Join(b.TempDir(), "sojourn")
		if out, err := exec.CommandContext(b.Context(), "go", "build", "-o", binary, "sojourn/cmd/sojourn").CombinedOutput(); err != nil {
			b.Fatalf("build: %v\n%s", err, out)
		}
	}
	for _, mode := range []string{"plain", "encrypted"} {
		for _, millions := range []uint32{0, 1, 30} {
			b.Run(fmt.Sprintf("%s/%dM", mode, millions), func(b *testing.B) {
				r := &revocationBench{B: b, dir: b.TempDir(), count: millions * 1_000_000}
				if mode == "encrypted" {
					r.key = make([]byte, 32)
					_, _ = rand.Read(r.key) // crypto/rand.Read never fails
				}
				r.measureMember(binary)
				r.measureStore()
				b.ReportMetric(0, "ns/op")
			})
		}
	}
}

// tokenLifetime is how long the benchmark's revocations are retained.
const tokenLifetime = 90 * 24 * time.Hour

// revocationBench is one run of BenchmarkRevocationStore.
type revocationBench struct {
	*testing.B

	dir, storeDir, memberName string
	key                       []byte // encrypts the data directory unless it is nil
	count                     uint32
	firstExpiry               time.Time
}

func (r *revocationBench) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

// startMember starts a member with an empty store and creates the test users.
func (r *revocationBench) startMember(binary string) (*fleet.Fleet, *benchTarget) {
	target := &benchTarget{dir: r.dir}
	r.must(command.CreateSecretFile(target.secretFile()))
	args := []string{"--set", "log.level=warn", "--set", "http.publicURL=http://127.0.0.1", "--set", "argon2.keepImported=true"}
	if r.key != nil {
		keyFile := filepath.Join(r.dir, "key")
		r.must(os.WriteFile(keyFile, []byte(base64.StdEncoding.EncodeToString(r.key)), 0o600))
		args = append(args, "--set", "encryption.enabled=true", "--set", "encryption.keyFile="+keyFile)
	}
	members, err := fleet.Start(r.Context(), fleet.Config{
		Binary: binary, Dir: r.dir, SecretFile: target.secretFile(), Members: 1, Standalone: true, Timeout: 5 * startupTimeout,
		FirstMemberArgs: []string{"--dev"}, Args: args,
	})
	r.must(err)
	target.server = Server{Path: "/am", Journey: members.Process(0).ReadyEvent().Journey, Members: []Member{memberOf(members.Process(0))}}
	r.must(target.operator().WithClient(r.Context(), func(ctx context.Context, c *client.Client) error { return target.prepare(ctx, c, false) }))
	target.user = target.trivialHashUser
	r.storeDir, r.memberName = filepath.Join(members.Dir(0), "data", "store"), members.Name(0)
	return members, target
}

// measureMember loads the revocations, and reports the disk space, startup time, memory and
// introspection cost of a server process.
func (r *revocationBench) measureMember(binary string) {
	members, target := r.startMember(binary)
	defer func() { r.must(members.Close()) }()
	r.must(members.Terminate(0))
	r.firstExpiry = time.Now().Add(tokenLifetime)
	r.must(ctstest.LoadLogouts(r.storeDir, r.key, r.count, r.firstExpiry))
	r.ReportMetric(float64(r.tableBytes())/1e6, "disk-MB")

	start := time.Now()
	r.must(members.Restart(r.Context(), 0))
	r.must(members.WaitReady(r.Context(), 0))
	r.ReportMetric(time.Since(start).Seconds(), "ready-s")
	target.server.Members = []Member{memberOf(members.Process(0))}
	for busy := true; busy; { // the integrity check and the first scan of the revocations run in the background
		usage, err := MeasureIdle(r.Context(), time.Second, target.server)
		r.must(err)
		busy = usage[0].Percent > 3
	}
	r.ReportMetric(time.Since(start).Seconds()-1, "idle-s")

	r.measureIntrospection(binary, target)
	for field, unit := range map[string]string{"VmRSS": "RSS-MB", "VmHWM": "peak-RSS-MB"} {
		r.ReportMetric(r.memoryMB(members.Process(0).PID(), field), unit)
	}
}

// tableBytes returns the size of Badger's tables.
func (r *revocationBench) tableBytes() (total int64) {
	r.must(filepath.Walk(r.storeDir, func(path string, info fs.FileInfo, err error) error {
		if err == nil && filepath.Ext(path) == ".sst" {
			total += info.Size()
		}
		return err
	}))
	return total
}

// memoryMB returns a memory size from the status file of a process.
func (r *revocationBench) memoryMB(pid int, field string) float64 {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	r.must(err)
	_, value, _ := strings.Cut(string(status), field+":")
	var kib float64
	_, err = fmt.Sscan(value, &kib)
	r.must(err)
	return kib * 1024 / 1e6
}

// measureIntrospection reports the CPU time of an introspection relative to the echo baseline.
func (r *revocationBench) measureIntrospection(binary string, target *benchTarget) {
	echo, err := fleet.Spawn(r.Context(), r.Output(), binary, "bench", "echo-server")
	r.must(err)
	defer func() { r.must(echo.Close()) }()
	body, err := BaselineBody(r.Context(), target.server, target.user)
	r.must(err)
	subjects := []Subject{EchoSubject(baselineName, []Member{memberOf(echo)}, body), introspectSubject("introspect", target)}
	results, err := Run(r.Context(), Plan{Subjects: subjects, Concurrency: []int{16}, Rounds: 7, RoundLimit: RoundLimit{Duration: 500 * time.Millisecond}})
	r.must(err)
	report := NewReport(subjects, results)
	if report.Errors() > 0 {
		r.Fatalf("requests failed: %+v", report.Rows)
	}
	ratio := report.Rows[1].Ratio
	r.ReportMetric(ratio.Median, "introspect/echo")
	r.ReportMetric(ratio.Min, "min-introspect/echo")
	r.ReportMetric(ratio.Max, "max-introspect/echo")
}

// measureStore opens the member's store in this process, and reports the cost of lookups, and the
// rates of writes and of expiry.
func (r *revocationBench) measureStore() {
	var clockOffset atomic.Int64
	s, err := cts.Open(r.Context(), cts.Config{
		Dir: r.storeDir, Key: r.key, Name: r.memberName, Log: slog.New(slog.DiscardHandler), SweepInterval: 100 * time.Millisecond,
		Now: func() time.Time { return time.Now().Add(time.Duration(clockOffset.Load())) },
	})
	r.must(err)
	defer func() { r.must(s.Close()) }()
	start := time.Now()
	r.waitFor(func() bool { return s.Metrics().Revocations.Counted })
	r.ReportMetric(time.Since(start).Seconds(), "filter-s")
	r.ReportMetric(float64(s.Metrics().Revocations.FilterBytes)/1e6, "filter-MB")
	_ = s.Backup(r.Context(), stopWriter{}) // waits for the integrity check, and then fails

	const written = 120_000
	until := r.firstExpiry.Add(time.Minute - session.MaxClockSkew) // RevokeBefore extends this to firstExpiry
	start = time.Now()
	var writers errgroup.Group
	writers.SetLimit(64)
	for n := range uint32(written) {
		writers.Go(func() error {
			return s.RevokeBefore(r.Context(), ctstest.LogoutKey(r.count+n), r.firstExpiry, until)
		})
	}
	r.must(writers.Wait())
	r.ReportMetric(written/time.Since(start).Seconds(), "writes/s")

	r.ReportMetric(r.lookupNanos(s, r.count+written, 1_000_000, false), "valid-ns")
	r.ReportMetric(r.lookupNanos(s, 0, 20_000, true), "revoked-ns")

	expiring := written + int(min(r.count, ctstest.LogoutsPerMinute))
	clockOffset.Store(int64(time.Until(r.firstExpiry.Truncate(time.Minute).Add(2 * time.Minute))))
	start = time.Now()
	r.waitFor(func() bool { return s.Metrics().Revocations.Cutoffs <= int(r.count)+written-expiring })
	r.ReportMetric(float64(expiring)/time.Since(start).Seconds(), "expired/s")
}

// lookupNanos looks up count different keys once each, and returns the mean CPU time of a lookup.
func (r *revocationBench) lookupNanos(s *cts.Store, first, count uint32, wantRevoked bool) float64 {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var start, end unix.Timespec
	r.must(unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &start))
	for n := range count {
		if cutoff, err := s.RevokedBefore(r.Context(), ctstest.LogoutKey(first+n)); err != nil || cutoff.IsZero() == wantRevoked {
			r.Fatalf("logout %d has the cutoff %v (%v)", first+n, cutoff, err)
		}
	}
	r.must(unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &end))
	return float64(end.Nano()-start.Nano()) / float64(count)
}

func (r *revocationBench) waitFor(done func() bool) {
	r.Helper()
	for deadline := time.Now().Add(5 * time.Minute); !done(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			r.Fatal("timed out")
		}
	}
}

// stopWriter fails every write.
type stopWriter struct{}

func (stopWriter) Write([]byte) (int, error) { return 0, os.ErrClosed }
