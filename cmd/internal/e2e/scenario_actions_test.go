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

// This file has the scenario actions that package chaos does not provide: disk faults, a partial partition, and
// restarts at a new address or without data.

// scenarioAction is the action that a scenario step applies to its target members.
type scenarioAction = func(context.Context, *fleet.Fleet, []int) error

func forEachTarget(do func(context.Context, *fleet.Fleet, int) error) scenarioAction {
	return func(ctx context.Context, f *fleet.Fleet, who []int) error {
		for _, i := range who {
			if err := do(ctx, f, i); err != nil {
				return err
			}
		}
		return nil
	}
}

// startAction returns an action that starts stopped members and waits until they are ready.
func startAction(start func(*fleet.Fleet, context.Context, int) error) scenarioAction {
	return func(ctx context.Context, f *fleet.Fleet, who []int) error {
		err := forEachTarget(func(ctx context.Context, f *fleet.Fleet, i int) error { return start(f, ctx, i) })(ctx, f, who)
		if err != nil {
			return err
		}
		return f.WaitReady(ctx, who...)
	}
}

// restartOrReplace restarts a member with its data directory, or with an empty one if the member refuses to start.
// Both outcomes are correct for a damaged data directory.
func restartOrReplace(f *fleet.Fleet, ctx context.Context, i int) error { //nolint:revive // matches the signature of Fleet's method expressions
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

// partitionFromPeer drops all packets between a member and the first of the other members.
func partitionFromPeer(ctx context.Context, f *fleet.Fleet, i int) error {
	other := 0
	if i == 0 {
		other = 1
	}
	return errors.Join(f.DropPackets(ctx, i, other), f.DropPackets(ctx, other, i))
}

// corruptRandomFile flips one bit in the middle of a random file of a stopped member.
func corruptRandomFile(_ context.Context, f *fleet.Fleet, i int) error {
	var files []string
	var used []int
	err := filepath.WalkDir(f.Dir(i), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(path)
		// Files are preallocated, so only the part up to the last nonzero byte is in use.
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

// fillDisk uses up the free space on a member's disk. A member that then deletes its ballast file has a little space
// again.
func fillDisk(ctx context.Context, f *fleet.Fleet, i int) error {
	for _, piece := range []string{"64k", "1"} {
		err := run(ctx, "dd", "if=/dev/zero", "of="+filler(f, i), "oflag=append", "conv=notrunc", "bs="+piece, "status=none")
		if err == nil || !strings.Contains(err.Error(), "No space left") {
			return fmt.Errorf("the disk of %s is not full: %w", f.Name(i), err)
		}
	}
	return nil
}

func freeDisk(_ context.Context, f *fleet.Fleet, i int) error { return os.Remove(filler(f, i)) }

// mountTmpfs mounts a small tmpfs at folder.
func mountTmpfs(ctx context.Context, folder string) error {
	return run(ctx, "mount", "-t", "tmpfs", "-o", "size=320m", "tmpfs", folder)
}

// mountNewImage mounts a disk image at folder, so that cutPower can simulate a power failure.
//
// A power failure loses whatever the file system has not yet written to its disk. cutPower freezes the members and
// copies their images, and the members restart from the copies. Writeback continues during the copy, so the kernel
// decides which writes are lost and in which order. The members also see a new boot ID, as after a reboot.

func mountNewImage(ctx context.Context, folder string) error {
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

// writeBootIDWrapper writes a wrapper script that runs binary, and returns its path. After a simulated power failure, the
// script gives the member a new boot ID. The script uses exec, so the member keeps the process ID.
func writeBootIDWrapper(t *testing.T, dir, binary string) string {
	t.Helper()
	script := fmt.Sprintf(`#!/bin/sh
[ -e '%[1]s' ] || exec '%[2]s' "$@"
exec unshare -m sh -c 'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"' '%[1]s' '%[2]s' "$@"
`, bootID(dir), binary)
	program := filepath.Join(dir, "member")
	must(t, os.WriteFile(program, []byte(script), 0o700)) //nolint:gosec // the script must be executable
	return program
}

// unmount unmounts the file systems that a scenario has mounted at its members' data directories.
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
