package logins

import (
	"bufio"
	"os"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"sojourn/actors/journey"
	"sojourn/http/logbook"
	"sojourn/internal/testenv"
)

// historyDirEnvVar is the environment variable that passes the history directory to the process that TestKillLosesOnlyLatestLogins kills.
const historyDirEnvVar = "SOJOURN_TEST_LOGINS"

// A killed process loses only the logins that it recorded in its last moments.
func TestKillLosesOnlyLatestLogins(t *testing.T) {
	testenv.SkipUnlessSlow(t, "kills a process under load")
	c := &fakeClock{time.Now()}
	if folder := os.Getenv(historyDirEnvVar); folder != "" {
		b := openTestHistory(t, "one", folder, c, func(c *Config) { c.MaxLogins = 1_000_000 })
		for n := 0; ; n++ {
			c.now = time.Now()
			b.RecordStep(report(n, c, &journey.Done{}))
			os.Stdout.WriteString(strconv.Itoa(n) + "\n")
			time.Sleep(time.Millisecond)
		}
	}
	folder := t.TempDir()
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestKillLosesOnlyLatestLogins$")
	child.Env = append(os.Environ(), historyDirEnvVar+"="+folder)
	out, err := child.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	done := map[int]time.Time{}
	last := 0
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if last, err = strconv.Atoi(lines.Text()); err != nil {
			t.Fatal(err)
		}
		if done[last] = time.Now(); last == 1000 {
			if err := child.Process.Kill(); err != nil {
				t.Fatal(err)
			}
		}
	}
	killed := done[last]
	_ = child.Wait()
	c.now = time.Now()
	b := closeOnCleanup(t, openTestHistory(t, "one", folder, c, func(c *Config) { c.MaxLogins = 1_000_000 }))
	all := b.find(t, logbook.Query{Limit: 10_000})
	lost := last + 1 - len(all)
	if len(all) == 0 || killed.Sub(done[len(all)-1]) > 10*flushDelay {
		t.Errorf("%d of %d are lost", lost, last+1)
	}
	t.Logf("%d of %d are lost", lost, last+1)
}
