package sim

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/config"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

const (
	metricsPort = 9100
	rulesFile   = "../../../../docs/monitoring/rules.yaml"
	scrapeEvery = 15 * time.Second
	loginEvery  = 3 * time.Second
)

// TestAlerts checks that each scenario fires its alert from docs/monitoring, and no other alert. promtool
// evaluates the rules against the metrics that were scraped from the members.
func TestAlerts(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	testenv.SkipInRaceRun(t, "it is about what members tell")
	tool := testenv.Program(t, "promtool")
	for name, scenario := range map[string]struct {
		fires  string
		happen func(t *testing.T, c *cluster, g *loginDriver)
	}{
		"the leader dies and comes back": {"", func(t *testing.T, c *cluster, _ *loginDriver) {
			leader := c.leader()
			leader.crash()
			time.Sleep(45 * time.Second)
			must(t, leader.restart())
			time.Sleep(2 * time.Minute)
		}},
		"a member stays away": {"SojournMemberAway", func(t *testing.T, c *cluster, _ *loginDriver) {
			c.members[2].crash()
			time.Sleep(3 * time.Minute)
		}},
		"no member sees another": {"SojournNoLeader", func(t *testing.T, c *cluster, _ *loginDriver) {
			for i, m := range c.members {
				c.network.Cut(m.name, c.members[(i+1)%len(c.members)].name)
			}
			time.Sleep(time.Minute)
			c.network.Heal()
			time.Sleep(3 * time.Minute)
		}},
		"all members stop": {"SojournUnreachable", func(t *testing.T, c *cluster, _ *loginDriver) {
			must(t, c.forAllMembers((*member).close))
			time.Sleep(2 * time.Minute)
		}},
		"a clock is hours ahead": {"SojournClockSkewed", func(_ *testing.T, c *cluster, _ *loginDriver) {
			c.leader().setClock(3 * time.Hour)
			time.Sleep(2 * time.Minute)
		}},
		"journeys had one replica": {"SojournJourneysLost", loseJourneys},
		"somebody guesses passwords": {"SojournLoginsFail", func(t *testing.T, _ *cluster, g *loginDriver) {
			g.runLogins(400, func(int) string { return g.demo.Password }, nil)
			time.Sleep(11 * time.Minute)
			for range 8 {
				g.runLogins(20, func(int) string { return "guess" }, nil)
				time.Sleep(scrapeEvery)
			}
		}},
		"messages take long": {"SojournStoreSlow", func(t *testing.T, c *cluster, _ *loginDriver) {
			for i, m := range c.members {
				c.network.Delay(m.name, c.members[(i+1)%len(c.members)].name, 150*time.Millisecond)
			}
			time.Sleep(6 * time.Minute)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			mon := &monitor{series: map[string][]string{}, names: seriesOf(t)}
			synctest.Test(t, func(t *testing.T) { monitored(t, dir, mon, scenario.happen) })
			if got := mon.checkAlerts(t, tool, dir, scenario.fires); got != "" {
				t.Errorf("the alerts that fired differ from the expected %q: %s", scenario.fires, got)
			}
		})
	}
}

// monitored runs the scenario happen on a cluster, while users log in and the members' metrics are scraped.
func monitored(t *testing.T, dir string, mon *monitor, happen func(*testing.T, *cluster, *loginDriver)) {
	c := newCluster(t, simnet.New(1, simnet.Options{Latency: 200 * time.Microsecond, Jitter: 300 * time.Microsecond}), 3, dir)
	c.edit = func(s *config.Config) {
		host, _, _ := strings.Cut(s.HTTP.Addr, ":")
		s.Metrics.Addr, s.Metrics.WithoutPassword = fmt.Sprint(host, ":", metricsPort), true
		s.Journeys.Replicas = 1
	}
	defer c.stopAll()
	c.startAll()
	demo, err := c.members[0].running.Seed(t.Context())
	must(t, err)
	g := newLoginDriver(t, c, demo)
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan struct{}, 2)
	go func() {
		defer func() { ended <- struct{}{} }()
		for ; wait(ctx, scrapeEvery); mon.scrapes++ {
			mon.scrape(ctx, c)
		}
	}()
	go func() {
		defer func() { ended <- struct{}{} }()
		for i := 0; wait(ctx, loginEvery); i++ {
			g.login(i, demo.Password, func() {})
		}
	}()
	time.Sleep(time.Minute)
	happen(t, c, g)
	stop()
	<-ended
	<-ended
}

// leader returns the member whose metrics report that it is the Raft leader.
func (c *cluster) leader() *member {
	for _, m := range c.members {
		if all, err := m.scrape(c.t.Context()); err == nil && bytes.Contains(all, []byte("\nsojourn_leader 1\n")) {
			return m
		}
	}
	c.t.Fatal("no member reports that it is the leader")
	return nil
}

// loseJourneys crashes and restarts a member that holds the only replica of some logins.
func loseJourneys(t *testing.T, c *cluster, g *loginDriver) {
	ask := map[string]any{}
	publish(t.Context(), t, g.clients[0], "Long", 1, map[int]nodeSpec{
		1: {"UsernameCollectorNode", ask, map[string]string{"outcome": nodeID(2)}},
		2: {"UsernameCollectorNode", ask, map[string]string{"outcome": nodeID(3)}},
		3: {"UsernameCollectorNode", ask, map[string]string{"outcome": treeFailure}},
	})
	time.Sleep(time.Second) // until all members have the journey
	answer := func(step *wire.Step) wire.Step {
		must(t, client.Credentials("demo", "")(step))
		return *step
	}
	var begun []wire.Step
	for i := range 12 {
		first, err := g.clients[i%3].Start(t.Context(), client.Journey{Tree: "Long"})
		must(t, err)
		second, err := g.clients[1].Next(t.Context(), "/", answer(first.Step))
		must(t, err)
		begun = append(begun, answer(second.Step))
	}
	c.members[2].crash()
	time.Sleep(20 * time.Second)
	must(t, c.members[2].restart())
	time.Sleep(20 * time.Second)
	lost := 0
	for _, step := range begun {
		if _, err := g.clients[0].Next(t.Context(), "/", step); err != nil {
			lost++
		}
	}
	if lost == 0 || lost == len(begun) {
		t.Errorf("%d of %d logins were lost, want some but not all", lost, len(begun))
	}
	time.Sleep(time.Minute)
}

// monitor stores scraped metrics in promtool's notation, with one value for each scrape and series.
type monitor struct {
	names   map[string]bool // metric names that the rules use
	series  map[string][]string
	scrapes int
}

// seriesOf returns the metric names that the alert rules use.
func seriesOf(t *testing.T) map[string]bool {
	t.Helper()
	rules, err := os.ReadFile(rulesFile)
	must(t, err)
	names := map[string]bool{}
	for _, name := range regexp.MustCompile(`\b(?:am|sojourn)_\w+`).FindAllString(string(rules), -1) {
		names[name] = true
	}
	return names
}

func (m *member) scrape(ctx context.Context) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+m.cluster.network.Host(m.name).Addr(metricsPort)+"/metrics", nil)
	if err != nil {
		return nil, err
	}
	answer, err := (&http.Transport{DialContext: m.cluster.dial, DisableKeepAlives: true}).RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	return io.ReadAll(answer.Body)
}

func (x *monitor) scrape(ctx context.Context, c *cluster) {
	for _, m := range c.members {
		page, err := m.scrape(ctx)
		up := "1"
		if err != nil {
			up = "0"
		}
		x.record("up", "", m.name, up)
		for line := range bytes.Lines(page) {
			series, value, _ := strings.Cut(strings.TrimSpace(string(line)), " ")
			if name, labels, _ := strings.Cut(strings.TrimSuffix(series, "}"), "{"); x.names[name] {
				x.record(name, labels, m.name, value)
			}
		}
	}
}

func (x *monitor) record(name, labels, member, value string) {
	series := fmt.Sprintf(`%s{job="sojourn",instance=%q,%s}`, name, member, labels)
	x.series[series] = append(x.paddedValues(series), value)
}

// paddedValues returns the values of a series up to the last scrape. Scrapes that lacked the series are marked as stale,
// as Prometheus does.
func (x *monitor) paddedValues(series string) []string {
	values := x.series[series]
	for len(values) < x.scrapes {
		values = append(values, "stale")
	}
	return values
}

// checkAlerts checks with promtool that only the alert want fired, or none if want is empty. It returns promtool's
// output if the check fails.
func (x *monitor) checkAlerts(t *testing.T, tool, dir, want string) string {
	t.Helper()
	rules, err := filepath.Abs(rulesFile)
	must(t, err)
	var b strings.Builder
	fmt.Fprintf(&b, "rule_files: [%q]\nevaluation_interval: 5s\ntests:\n  - interval: %s\n    input_series:\n", rules, scrapeEvery)
	for _, series := range slices.Sorted(maps.Keys(x.series)) {
		fmt.Fprintf(&b, "      - {series: '%s', values: '%s'}\n", series, strings.Join(x.paddedValues(series), " "))
	}
	fmt.Fprintf(&b, "    promql_expr_test:\n      - expr: group by (alertname) (max_over_time(ALERTS{alertstate=\"firing\"}[1h]))\n        eval_time: %s\n",
		time.Duration(x.scrapes)*scrapeEvery)
	if want != "" {
		fmt.Fprintf(&b, "        exp_samples: [{labels: '{alertname=%q}', value: 1}]\n", want)
	}
	file := filepath.Join(dir, "told.yaml")
	must(t, os.WriteFile(file, []byte(b.String()), 0o600))
	said, err := exec.CommandContext(t.Context(), tool, "test", "rules", file).CombinedOutput()
	if err != nil {
		return string(said)
	}
	return ""
}
