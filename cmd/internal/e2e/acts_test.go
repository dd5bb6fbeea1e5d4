package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/cmd/internal/chaos/fleet"
)

// What the scenarios of these tests do beside the acts of package chaos: to disks, and to members
// that come back elsewhere.

// doing is what a step does to members.
type doing = func(context.Context, *fleet.Fleet, []int) error

func eachOf(do func(context.Context, *fleet.Fleet, int) error) doing {
	return func(ctx context.Context, f *fleet.Fleet, who []int) error {
		for _, i := range who {
			if err := do(ctx, f, i); err != nil {
				return err
			}
		}
		return nil
	}
}

// started starts members that have ended, and waits until they are ready.
func started(start func(*fleet.Fleet, context.Context, int) error) doing {
	return func(ctx context.Context, f *fleet.Fleet, who []int) error {
		err := eachOf(func(ctx context.Context, f *fleet.Fleet, i int) error { return start(f, ctx, i) })(ctx, f, who)
		if err != nil {
			return err
		}
		return f.WaitReady(ctx, who...)
	}
}

// restartOrReplace starts a member with the folder it has, or with an empty one if it refuses that:
// both are right for a damaged folder.
func restartOrReplace(f *fleet.Fleet, ctx context.Context, i int) error { //nolint:revive // as methods of a Fleet
	err := f.Restart(ctx, i)
	if err == nil {
		err = f.WaitReady(ctx, i)
	}
	if err == nil || f.Running(i) {
		return err
	}
	if err := f.Kill(i); err != nil {
		return err
	}
	return f.RestartWithoutData(ctx, i)
}

// parted cuts a member off from one other, the first.
func parted(ctx context.Context, f *fleet.Fleet, i int) error {
	other := 0
	if i == 0 {
		other = 1
	}
	return errors.Join(f.DropPackets(ctx, i, other), f.DropPackets(ctx, other, i))
}

// damaged flips one bit in the middle of a file of a member that does not run.
func damaged(_ context.Context, f *fleet.Fleet, i int) error {
	var files []string
	var used []int
	err := filepath.WalkDir(f.Dir(i), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(path)
		// Files are allocated ahead: what counts is up to the last byte set.
		if n := len(bytes.TrimRight(content, "\x00")); n > 0 {
			files, used = append(files, path), append(used, n)
		}
		return err
	})
	if err != nil || len(files) == 0 {
		return fmt.Errorf("%s keeps nothing that could be damaged: %w", f.Name(i), err)
	}
	chosen := rand.IntN(len(files))
	content, err := os.ReadFile(files[chosen])
	if err != nil {
		return err
	}
	file, err := os.OpenFile(files[chosen], os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	at := used[chosen] / 2
	_, err = file.WriteAt([]byte{content[at] ^ 0x10}, int64(at))
	return errors.Join(err, file.Close())
}

func filler(f *fleet.Fleet, i int) string { return filepath.Join(f.Dir(i), "filler") }

// filled takes all space that is left on a member's disk. One that gives up ballast then has a
// little again.
func filled(ctx context.Context, f *fleet.Fleet, i int) error {
	for _, piece := range []string{"64k", "1"} {
		err := run(ctx, "dd", "if=/dev/zero", "of="+filler(f, i), "oflag=append", "conv=notrunc", "bs="+piece, "status=none")
		if err == nil || !strings.Contains(err.Error(), "No space left") {
			return fmt.Errorf("the disk of %s is not full: %w", f.Name(i), err)
		}
	}
	return nil
}

func drained(_ context.Context, f *fleet.Fleet, i int) error { return os.Remove(filler(f, i)) }

// inMemory puts a small file system in memory under a folder.
func inMemory(ctx context.Context, folder string) error {
	return run(ctx, "mount", "-t", "tmpfs", "-o", "size=320m", "tmpfs", folder)
}

// A power cut loses what a file system has not yet given to its disk. Here the disk is an image:
// while all members stand still it is copied, and the copies are what they find when they start
// again. Writing back goes on beside the copying, so what is lost and in which order is the
// kernel's choice. To a member the machine has then started anew, so it sees another boot id.

func onImage(ctx context.Context, folder string) error {
	image := folder + ".image"
	if err := errors.Join(os.WriteFile(image, nil, 0o600), os.Truncate(image, 1<<30)); err != nil {
		return err
	}
	if err := run(ctx, "mkfs.ext4", "-q", image); err != nil {
		return err
	}
	return mountImage(ctx, folder)
}

func mountImage(ctx context.Context, folder string) error {
	return run(ctx, "mount", "-t", "ext4", "-o", "loop,noatime", folder+".image", folder)
}

func cutPower(ctx context.Context, f *fleet.Fleet, who []int) error {
	for _, i := range who {
		if err := f.Freeze(i); err != nil {
			return err
		}
	}
	for _, i := range who {
		if err := run(ctx, "cp", "--sparse=always", f.Dir(i)+".image", f.Dir(i)+".cut"); err != nil {
			return err
		}
	}
	for _, i := range who {
		if err := errors.Join(f.Kill(i), run(ctx, "umount", f.Dir(i)), os.Rename(f.Dir(i)+".cut", f.Dir(i)+".image")); err != nil {
			return err
		}
		if err := mountImage(ctx, f.Dir(i)); err != nil {
			return err
		}
	}
	return os.WriteFile(bootID(filepath.Dir(f.Dir(0))), []byte("5050501e-0000-4000-8000-000000000001\n"), 0o600)
}

func bootID(dir string) string { return filepath.Join(dir, "boot_id") }

// booted is a program that runs binary, after a power cut on a machine that has started anew. The
// shell becomes the program, so the process is still the member's.
func booted(t *testing.T, dir, binary string) string {
	t.Helper()
	script := fmt.Sprintf(`#!/bin/sh
[ -e '%[1]s' ] || exec '%[2]s' "$@"
exec unshare -m sh -c 'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"' '%[1]s' '%[2]s' "$@"
`, bootID(dir), binary)
	program := filepath.Join(dir, "member")
	must(t, os.WriteFile(program, []byte(script), 0o700)) //nolint:gosec // a program
	return program
}

// unmount removes what a scenario has mounted under the folders of its members.
func unmount(t *testing.T, dir string) {
	t.Helper()
	folders, err := filepath.Glob(filepath.Join(dir, "m[0-9]*"))
	must(t, err)
	for _, folder := range folders {
		if entry, err := os.Stat(folder); err == nil && entry.IsDir() {
			must(t, run(t.Context(), "umount", folder))
		}
	}
}

func run(ctx context.Context, name string, args ...string) error {
	if out, err := exec.CommandContext(ctx, name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, strings.TrimSpace(string(out)))
	}
	return nil
}
