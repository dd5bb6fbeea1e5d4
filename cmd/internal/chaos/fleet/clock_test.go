package fleet

import (
	"os"
	"testing"
)

// A new Go release may compile time.Now differently, which would break the clock scenario.
func TestFindsMachineCodeOfTimeNow(t *testing.T) {
	if !CanShiftClocks {
		t.Skip("clocks cannot be shifted on this platform")
	}
	self, err := os.Executable()
	if err == nil {
		_, _, err = readShiftable(self)
	}
	if err != nil {
		t.Error(err)
	}
}
