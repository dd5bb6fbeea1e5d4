package cts_test

import (
	"testing"

	"sojourn/cts"
	"sojourn/cts/ctstest"
	"sojourn/internal/testenv"
)

func TestStoreConforms(t *testing.T) {
	for name, c := range map[string]cts.Config{
		"plain":     {},
		"encrypted": {Key: make([]byte, 32)},
		"cold":      {HotSessions: 1},
	} {
		t.Run(name, func(t *testing.T) {
			conformance(t, func(t *testing.T, o options, test func(*testing.T, *cts.Store)) {
				c := c
				c.Now, c.OnDocument = o.now, o.onDocument
				test(t, ctstest.Open(t, c))
			})
		})
	}
}

// A follower passes the same conformance tests as a single store.
func TestFollowerConforms(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts or fills several stores")
	conformance(t, func(t *testing.T, o options, test func(*testing.T, *cts.Store)) {
		config := func(c *cts.Config) { c.Now = o.now }
		cts.Follower(t, config, o.onDocument, test)
	})
}
