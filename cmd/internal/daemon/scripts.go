package daemon

import (
	"crypto/rand"
	"fmt"
	"runtime"

	"sojourn/actors/effect"
	"sojourn/actors/script/machine"
	"sojourn/actors/script/workers"
	"sojourn/cmd/internal/secret"
	"sojourn/http/journeytest"
	"sojourn/http/outbound"
)

// maxQueuedScripts limits the queue of scripts waiting to run, to about one second of work.
const maxQueuedScripts = 1000

// openScripts creates the worker pool and the service that run the JavaScript of journeys.
func (d *Daemon) openScripts(client *outbound.Client, values configuredValues) (*effect.Scripts, error) {
	c := d.config
	d.scripts = workers.New(workers.Config{
		Command: workers.NewCommand, CPUTimeLimit: machine.DefaultLimits().Time, MaxWorkers: max(8, 2*runtime.GOMAXPROCS(0)), MaxQueued: maxQueuedScripts,
		Log: c.componentLog("scripts"),
	})
	d.addCleanup(withNilError(d.scripts.Close))
	d.sandbox = journeytest.NewRunner(d.scripts.Run, d.config.Limits.RequestTime/2) // the rest of the time is for API calls
	scripts, err := effect.NewScripts(effect.ScriptsConfig{
		SendRequest: client.Call, Tokens: d.store.Tokens, Key: c.Secret.Original().Derive(secret.AnswerDigest),
		Variable: values.lookupVariable, Secret: values.readValueFile, CookieName: c.Cookie.Name,
		Run: d.scripts.Run,
		Log: c.componentLog("scripts"), Now: d.clock.Now, Rand: rand.Reader,
	})
	if err != nil {
		return nil, fmt.Errorf("prepare scripts: %w", err)
	}
	return scripts, nil
}
