package telemetry

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

func TestLogOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var o LogOnce
		if !o.ShouldLog("a") || o.ShouldLog("a") {
			t.Error("ShouldLog did not return true exactly once for the key a")
		}
		logged := 1
		for i := range 10 * maxKeysPerHour {
			if o.ShouldLog(strconv.Itoa(i)) {
				logged++
			}
		}
		if logged != maxKeysPerHour {
			t.Errorf("%d keys were logged in one hour, want maxKeysPerHour", logged)
		}
		if time.Sleep(time.Hour); o.ShouldLog("a") || !o.ShouldLog("b") || o.ShouldLog("b") {
			t.Error("an hour later, want the new key b to be logged once, and the old key a not at all")
		}
		if o.ShouldLog("a") {
			t.Error("a new hour made LogOnce forget a logged key")
		}
	})
}
