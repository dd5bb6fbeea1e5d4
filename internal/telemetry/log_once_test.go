package telemetry

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var o LogOnce
		if !o.ShouldLog("a") || o.ShouldLog("a") {
			t.Error("a is not told once")
		}
		told := 1
		for i := range 10 * maxKeysPerHour {
			if o.ShouldLog(strconv.Itoa(i)) {
				told++
			}
		}
		if told != maxKeysPerHour {
			t.Errorf("%d are told at once", told)
		}
		if time.Sleep(time.Hour); o.ShouldLog("a") || !o.ShouldLog("b") || o.ShouldLog("b") {
			t.Error("an hour later b is not told once")
		}
		if o.ShouldLog("a") {
			t.Error("a new hour made LogOnce forget a logged key")
		}
	})
}
