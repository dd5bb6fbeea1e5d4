package cts

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"sojourn/cts/internal/state"
	"sojourn/cts/session"
	"sojourn/internal/testenv"
)

// Stray files that operating systems create, such as .DS_Store, do not prevent startup, wherever they are in the
// data directory.
func TestStrayFiles(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts or fills several stores")
	c := testConfig(t, t.TempDir())
	x := sampleSession(1, time.Now())
	s, err := Open(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Create(t.Context(), session.CreateRequest{Session: x}); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{
		".DS_Store", "._LOCK", "._000001.vlog", "._000001.mem", "._000001.sst", "._MANIFEST", "._wal-meta.db", "._00000000000000000001-0000000000000001.wal",
		".nfs00000000000a1b2c00000001", ".fuse_hidden0000001a00000001", "Thumbs.db", "desktop.ini", ".snapshot/", "lost+found/", ".Trash-1000/", ".hidden",
	} {
		for _, folder := range []string{".", state.LogDir, state.StateDir} {
			path := filepath.Join(c.Dir, folder, name)
			if name[len(name)-1] == '/' {
				err = os.Mkdir(path, 0o700)
			} else {
				err = os.WriteFile(path, []byte("\x00\x05\x16\x07 nothing of ours"), 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
			s, err := Open(t.Context(), c)
			if err != nil {
				t.Errorf("%s in %s: %v", name, folder, err)
			} else {
				if _, err := s.Session(t.Context(), x.ID, 0); err != nil {
					t.Errorf("%s in %s: %v", name, folder, err)
				}
				if err := s.Close(); err != nil {
					t.Errorf("%s in %s: %v", name, folder, err)
				}
			}
			if err := os.RemoveAll(path); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// Open rejects a directory that contains unrelated files, even if all of them are hidden. A directory with only
// stray operating system files counts as empty.
func TestDirectoryWithUnrelatedFilesIsRejected(t *testing.T) {
	for name, taken := range map[string]bool{
		"thesis.txt": false, ".bashrc": false, ".ssh/": false, ".git/": false, "photos/": false, "000001.vlog": false,
		".DS_Store": true, ".nfs0001": true, "lost+found/": true, ".snapshot/": true, "Thumbs.db": true,
	} {
		t.Run(name, func(t *testing.T) {
			c := testConfig(t, t.TempDir())
			path := filepath.Join(c.Dir, name)
			if err := os.MkdirAll(path, 0o700); err != nil {
				t.Fatal(err)
			}
			if name[len(name)-1] != '/' {
				if err := errors.Join(os.Remove(path), os.WriteFile(path, nil, 0o600)); err != nil {
					t.Fatal(err)
				}
			}
			s, err := Open(t.Context(), c)
			if err == nil {
				err = s.Close()
			}
			if _, foreign := errors.AsType[*DamagedError](err); foreign == taken || taken && err != nil {
				t.Errorf("Open = %v, want success for operating system files and a DamagedError for others", err)
			}
		})
	}
}
