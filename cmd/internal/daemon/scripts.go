package daemon

import (
	"crypto/rand"
	"fmt"
	"runtime"
	"time"

	"sojourn/actors/effect"
	"sojourn/actors/script/machine"
	"sojourn/actors/script/workers"
	"sojourn/cmd/internal/secret"
	"sojourn/http/outbound"
)

// waitingScripts bounds those that wait until they may compute: a second's worth.
const waitingScripts = 1000

// openScripts makes what runs the scripts of journeys.
func (d *Daemon) openScripts(client *outbound.Client, values operatorValues) (*effect.Scripts, error) {
	c := d.config
	d.scripts = workers.New(workers.Config{
		Command: workers.NewCommand, CPUTimeLimit: machine.DefaultLimits().Time, MaxWorkers: max(8, 2*runtime.GOMAXPROCS(0)), MaxQueued: waitingScripts,
		Log: c.part("scripts"),
	})
	d.atEnd(surely(d.scripts.Close))
	scripts, err := effect.NewScripts(effect.ScriptsConfig{
		SendRequest: client.Call, Tokens: d.store.Tokens, Key: c.Secret.First().Derive(secret.AnswerDigest),
		Variable: values.variable, Secret: values.secret, CookieName: c.Cookie.Name,
		Run: d.scripts.Run,
		Log: c.part("scripts"), Now: time.Now, Rand: rand.Reader,
	})
	if err != nil {
		return nil, fmt.Errorf("prepare scripts: %w", err)
	}
	return scripts, nil
}
