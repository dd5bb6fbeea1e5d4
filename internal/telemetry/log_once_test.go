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
		if !o.First("a") || o.First("a") {
			t.Error("a is not told once")
		}
		told := 1
		for i := range 10 * atMost {
			if o.First(strconv.Itoa(i)) {
				told++
			}
		}
		if told != atMost {
			t.Errorf("%d are told at once", told)
		}
		if time.Sleep(time.Hour); o.First("a") || !o.First("b") || o.First("b") {
			t.Error("an hour later b is not told once")
		}
	})
}
