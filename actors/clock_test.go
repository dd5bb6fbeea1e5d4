package actors

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestWrongClockExpiresNoLogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var skew atomic.Int64
		m := newMemberWith(t, func() time.Time { return time.Now().Add(time.Duration(skew.Load())) }, func(c *Config) {
			c.CheckClock = func() error {
				if skew.Load() != 0 {
					return errors.New("the clock is wrong")
				}
				return nil
			}
		})
		defer m.Close()
		waiting, err := m.answer(t, m.start(t, "Steps").Ref, "demo")
		if err != nil {
			t.Fatal(err)
		}
		skew.Store(int64(3 * time.Hour))
		time.Sleep(3 * time.Second)
		skew.Store(0)
		if _, err := m.answer(t, waiting.Ref, "secret"); err != nil {
			t.Errorf("the next step after the correction: %v", err)
		}
	})
}
