package fleet

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"time"
)

// A member's clock is shifted by changing a constant in its machine code, because Go reads the time
// without a library that could be replaced, and the server has no setting for it. The monotonic
// clock is unaffected, as when an operator sets the system clock.

// CanShiftClocks reports whether ShiftClock works on this platform.
const CanShiftClocks = runtime.GOOS == "linux" && runtime.GOARCH == "amd64"

// wallEpoch is the constant that time.Now adds to the Unix time: the seconds from 1885 to 1970.
const wallEpoch = 2682288000

// findWallEpoch returns the offsets in an executable at which the machine code of time.Now contains
// the constant wallEpoch, which the test overwrites to shift a member's clock. It looks for these
// instructions, with any registers: MOVL $wallEpoch; ADDQ; MOVQ; SHRQ $33.
func findWallEpoch(executable []byte) (offsets []int) {
	constant := encodeEpoch(0)
	for at := 1; ; at++ {
		n := bytes.Index(executable[at:], constant)
		if at += n; n < 0 || at+14 > len(executable) {
			return offsets
		}
		code := executable[at+4:]
		if executable[at-1]&^7 == 0xb8 && string(code[0:2]) == "\x48\x01" && string(code[3:5]) == "\x48\x89" && string(code[6:8]) == "\x48\xc1" && code[9] == 33 {
			offsets = append(offsets, at)
		}
	}
}

func encodeEpoch(shift time.Duration) []byte {
	return binary.LittleEndian.AppendUint32(nil, uint32(wallEpoch+int64(shift/time.Second))) //nolint:gosec // fits for shifts of up to 50 years
}

// readShiftable reads the executable at path, and returns its contents and the offsets of the
// constant in time.Now that must be overwritten to shift its clock. It fails if the platform is
// unsupported or the constant is not found.
func readShiftable(path string) (executable []byte, offsets []int, err error) {
	if !CanShiftClocks {
		return nil, nil, errors.New("supported only on Linux on amd64")
	}
	if executable, err = os.ReadFile(path); err != nil { //nolint:gosec // the operator chooses the binary
		return nil, nil, err
	}
	if offsets = findWallEpoch(executable); len(offsets) == 0 {
		return nil, nil, fmt.Errorf("cannot find the machine code of time.Now in %s", path)
	}
	return executable, offsets, nil
}

// ShiftClock makes the wall clock of member i differ from this machine's clock by the duration
// shift (positive means ahead). A running member's clock jumps immediately, and a stopped member
// gets the shifted clock when it starts. The member must run Config.Binary, not the previous
// release.
func (f *Fleet) ShiftClock(i int, shift time.Duration) error {
	m := f.members[i]
	m.clockShift = shift
	if m.process == nil {
		return nil
	}
	_, offsets, err := readShiftable(f.cfg.Binary)
	if err != nil {
		return fmt.Errorf("fleet: shift the clock of %s: %w", m.name, err)
	}
	if err := f.Freeze(i); err != nil { // no thread may run a half-written instruction
		return err
	}
	if err = m.process.patchCode(offsets, encodeEpoch(shift)); err != nil {
		err = fmt.Errorf("fleet: shift the clock of %s: %w", m.name, err)
	}
	return errors.Join(err, f.Thaw(i))
}

// withShiftedClock returns the path of the executable to start for member m. If the test has
// shifted m's clock, it writes a copy of the executable at path with time.Now patched accordingly,
// and returns the copy's path. Otherwise it returns path.
func (m *member) withShiftedClock(path string) (string, error) {
	if m.clockShift == 0 {
		return path, nil
	}
	executable, offsets, err := readShiftable(path)
	if err != nil {
		return "", err
	}
	for _, at := range offsets {
		copy(executable[at:], encodeEpoch(m.clockShift))
	}
	shifted := filepath.Join(m.dir, "sojourn")
	if err := os.RemoveAll(shifted); err != nil { // a script worker may still run the previous copy
		return "", err
	}
	return shifted, os.WriteFile(shifted, executable, 0o700) //nolint:gosec // it must be executable
}

// patchCode overwrites machine code in the memory of the running process with the bytes in code, at
// each of the given offsets of its executable file. The file on disk is unchanged.
func (p *Process) patchCode(offsets []int, code []byte) error {
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", p.PID()))
	if err != nil {
		return err
	}
	memory, err := os.OpenFile(fmt.Sprintf("/proc/%d/mem", p.PID()), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	for _, offset := range offsets {
		address, found := findCodeAddress(maps, int64(offset))
		if !found {
			return errors.Join(fmt.Errorf("offset %#x of the executable is not in memory", offset), memory.Close())
		}
		if _, err := memory.WriteAt(code, address); err != nil {
			return errors.Join(err, memory.Close())
		}
	}
	return memory.Close()
}

// findCodeAddress returns the address of a file offset in the first executable mapping that covers
// it. maps is the content of /proc/PID/maps.
func findCodeAddress(maps []byte, offset int64) (address int64, found bool) {
	for line := range bytes.Lines(maps) {
		var start, end, first int64
		var permissions string
		_, err := fmt.Sscanf(string(line), "%x-%x %s %x", &start, &end, &permissions, &first)
		if err == nil && permissions == "r-xp" && first <= offset && offset < first+end-start {
			return start + offset - first, true
		}
	}
	return 0, false
}
