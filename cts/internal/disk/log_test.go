package disk_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"go.uber.org/goleak"

	"sojourn/cts/internal/disk"
	"sojourn/internal/testenv"
)

func TestMain(m *testing.M) {
	testenv.UseTmpfs()
	goleak.VerifyTestMain(m)
}

func options(t testing.TB, dir string, secret byte) disk.LogOptions {
	t.Helper()
	o := disk.LogOptions{Dir: dir, Log: slog.New(slog.NewTextHandler(t.Output(), nil)), SegmentSize: 32 << 10}
	if secret != 0 {
		box, err := disk.NewCipher(bytes.Repeat([]byte{secret}, disk.MinSecretLen), "log")
		if err != nil {
			t.Fatal(err)
		}
		o.Cipher = box
	}
	return o
}

func open(t testing.TB, o disk.LogOptions) *disk.Log {
	t.Helper()
	s, err := disk.OpenLog(o)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func payload(index uint64) []byte {
	return []byte(strings.Repeat(fmt.Sprintf("payload of entry %d. ", index), 20))
}

// write stores entries from index first onward, in batches of the given sizes.
func write(t testing.TB, s *disk.Log, first uint64, batches ...int) {
	t.Helper()
	for _, size := range batches {
		var logs []*raft.Log
		for range size {
			logs = append(logs, &raft.Log{Index: first, Term: 3, Type: raft.LogCommand, Data: payload(first)})
			first++
		}
		if err := s.StoreLogs(logs); err != nil {
			t.Fatal(err)
		}
		for _, l := range logs {
			if !bytes.Equal(l.Data, payload(l.Index)) {
				t.Fatal("StoreLogs changed an entry that raft still uses")
			}
		}
	}
}

func readAll(t testing.TB, s *disk.Log) (first, last uint64, err error) {
	t.Helper()
	first, err = s.FirstIndex()
	if err != nil {
		t.Fatal(err)
	}
	last, err = s.LastIndex()
	if err != nil {
		t.Fatal(err)
	}
	for index := first; index <= last; index++ {
		var l raft.Log
		if err := s.GetLog(index, &l); err != nil {
			return first, last, err
		}
		if l.Index != index || l.Term != 3 || !bytes.Equal(l.Data, payload(index)) {
			t.Fatalf("undetected corruption: entry %d reads as %+v", index, l)
		}
	}
	return first, last, nil
}

func TestLog(t *testing.T) {
	for name, secret := range map[string]byte{"plain": 0, "sealed": 1} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s := open(t, options(t, dir, secret))
			write(t, s, 1, 1, 5, 100, 1)
			if err := s.DeleteRange(1, 50); err != nil {
				t.Fatal(err)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			s = open(t, options(t, dir, secret))
			first, last, err := readAll(t, s)
			if first != 51 || last != 107 || err != nil {
				t.Errorf("the log has entries %d to %d, %v; want 51 to 107", first, last, err)
			}
			if err := s.Verify(51); err != nil {
				t.Error(err)
			}
			var missing *disk.DamagedError
			if err := s.Verify(50); !errors.As(err, &missing) {
				t.Errorf("Verify from before the first entry = %v, want a DamagedError", err)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			files, err := filepath.Glob(filepath.Join(dir, "*"))
			if err != nil {
				t.Fatal(err)
			}
			for _, file := range files {
				data, err := os.ReadFile(file)
				if err != nil {
					t.Fatal(err)
				}
				if secret != 0 && bytes.Contains(data, []byte("payload of")) {
					t.Errorf("%s contains plaintext", file)
				}
			}
		})
	}
}

func TestWrongKey(t *testing.T) {
	for name, keys := range map[string][2]byte{
		"another key": {1, 2}, "key missing": {1, 0}, "key where there was none": {0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s := open(t, options(t, dir, keys[0]))
			write(t, s, 1, 3)
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			s = open(t, options(t, dir, keys[1]))
			defer s.Close()
			var damaged *disk.DamagedError
			if err := s.Verify(1); !errors.As(err, &damaged) || !strings.Contains(err.Error(), dir) {
				t.Errorf("Verify = %v, want a DamagedError that names the directory", err)
			}
		})
	}
}

// No corruption of the files silently loses entries, except those of the last batch. A corrupt last batch cannot be
// distinguished from a torn write, which was never acknowledged.
func TestLogCorruptionIsDetected(t *testing.T) {
	testenv.SkipUnlessSlow(t, "reopens the log many times")
	const batches, perBatch = 12, 4
	source := t.TempDir()
	s := open(t, options(t, source, 0))
	for i := range batches {
		write(t, s, uint64(i*perBatch+1), perBatch)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	segments, err := filepath.Glob(filepath.Join(source, "*.wal"))
	if err != nil || len(segments) < 1 {
		t.Fatal(segments, err)
	}
	tail := filepath.Base(segments[len(segments)-1])
	content, err := os.ReadFile(segments[len(segments)-1])
	if err != nil {
		t.Fatal(err)
	}
	used := len(bytes.TrimRight(content, "\x00"))

	check := func(t *testing.T, change func(dir string)) {
		t.Helper()
		dir := t.TempDir()
		if err := os.CopyFS(dir, os.DirFS(source)); err != nil {
			t.Fatal(err)
		}
		change(dir)
		s, err := disk.OpenLog(options(t, dir, 0))
		var damaged *disk.DamagedError
		if err != nil {
			if !errors.As(err, &damaged) || !strings.Contains(err.Error(), dir) {
				t.Fatalf("OpenLog = %v, want a DamagedError that names the file", err)
			}
			return
		}
		defer s.Close()
		if err := s.Verify(1); err != nil {
			if !errors.As(err, &damaged) {
				t.Fatalf("Verify = %v, want a DamagedError", err)
			}
			return
		}
		if first, last, err := readAll(t, s); err != nil || first != 1 || last < (batches-1)*perBatch {
			t.Fatalf("the log silently lost entries: it has entries %d to %d, %v", first, last, err)
		}
	}
	for offset := 0; offset < used; offset += 37 {
		t.Run(fmt.Sprintf("flip at %d", offset), func(t *testing.T) {
			check(t, func(dir string) {
				changed := bytes.Clone(content)
				changed[offset] ^= 0xff
				if err := os.WriteFile(filepath.Join(dir, tail), changed, 0o600); err != nil {
					t.Fatal(err)
				}
			})
		})
	}
	t.Run("no list of files", func(t *testing.T) {
		check(t, func(dir string) {
			if err := os.Remove(filepath.Join(dir, "wal-meta.db")); err != nil {
				t.Fatal(err)
			}
		})
	})
	t.Run("list of files cut", func(t *testing.T) {
		check(t, func(dir string) {
			if err := os.Truncate(filepath.Join(dir, "wal-meta.db"), 100); err != nil {
				t.Fatal(err)
			}
		})
	})
	t.Run("first file missing", func(t *testing.T) {
		check(t, func(dir string) {
			s := open(t, options(t, dir, 0))
			write(t, s, batches*perBatch+1, 100, 1) // fills the first segment file and starts a second
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			if files, err := filepath.Glob(filepath.Join(dir, "*.wal")); err != nil || len(files) < 2 {
				t.Fatalf("the segment files are %q, %v; want at least two", files, err)
			}
			if err := os.Remove(filepath.Join(dir, filepath.Base(segments[0]))); err != nil {
				t.Fatal(err)
			}
		})
	})
}

// If the last batch is torn at any byte, all earlier batches stay readable and the log accepts new entries.
func TestTornLastBatch(t *testing.T) {
	testenv.SkipUnlessSlow(t, "reopens the log many times")
	source := t.TempDir()
	o := options(t, source, 0)
	o.SegmentSize = 1 << 20
	s := open(t, o)
	write(t, s, 1, 3, 2)
	path := func(dir string) string {
		files, err := filepath.Glob(filepath.Join(dir, "*.wal"))
		if err != nil || len(files) != 1 {
			t.Fatal(files, err)
		}
		return files[0]
	}
	before, err := os.ReadFile(path(source))
	if err != nil {
		t.Fatal(err)
	}
	write(t, s, 6, 4)
	after, err := os.ReadFile(path(source))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	begin, end := len(bytes.TrimRight(before, "\x00")), len(bytes.TrimRight(after, "\x00"))
	for cut := begin; cut < end; cut += 61 {
		for name, torn := range map[string][]byte{
			"end missing":       append(bytes.Clone(after[:cut]), before[cut:]...),
			"beginning missing": append(bytes.Clone(before[:cut]), after[cut:]...),
		} {
			t.Run(fmt.Sprintf("%s at %d", name, cut), func(t *testing.T) {
				dir := t.TempDir()
				if err := os.CopyFS(dir, os.DirFS(source)); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(path(dir), torn, 0o600); err != nil {
					t.Fatal(err)
				}
				o := o
				o.Dir = dir
				s := open(t, o)
				defer s.Close()
				_, last, err := readAll(t, s)
				if err != nil || last < 5 || last > 9 {
					t.Fatalf("the last index is %d, %v; want 5 to 9", last, err)
				}
				write(t, s, last+1, 2)
				if _, again, err := readAll(t, s); err != nil || again != last+2 {
					t.Errorf("after appending two entries, the last index is %d, %v", again, err)
				}
			})
		}
	}
}

func BenchmarkCheck(b *testing.B) {
	o := options(b, b.TempDir(), 0)
	o.SegmentSize = 0
	s := open(b, o)
	defer s.Close()
	for first := uint64(1); first < 20_000; first += 100 {
		write(b, s, first, 100)
	}
	for b.Loop() {
		if err := s.Verify(1); err != nil {
			b.Fatal(err)
		}
	}
}
