// Package install tests the packages in a fresh Debian container that runs systemd. The tests need root,
// debootstrap and systemd-nspawn, and take minutes, so they run only with LONG=1.
package install

import (
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"golang.org/x/sync/errgroup"
)

// The versions that are installed one after the other.
const (
	oldVersion = "1.0.0"
	newVersion = "1.0.1"
)

// buildDirVariable passes the directory with the packages and the Debian root file system to the child process.
const buildDirVariable = "INSTALL_WORKSHOP"

// TestMain builds the packages and the Debian system, and then runs the tests in a child process with its own
// mount, network and PID namespaces. When the child exits, so does every process that the tests started.
func TestMain(m *testing.M) {
	if os.Getenv("LONG") == "" {
		fmt.Println("skipped: installs packages into a system of its own; LONG=1 asks for it")
		return
	}
	run := outside
	if os.Getenv(buildDirVariable) != "" {
		run = func() error { return inside(m) }
	}
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func outside() (err error) {
	signal.Ignore(os.Interrupt) // the child gets the interrupt too; this process stays to clean up
	buildDir, err := os.MkdirTemp("", "sojourn-install-")
	if err != nil {
		return err
	}
	defer func() {
		if gone := os.RemoveAll(buildDir); err == nil {
			err = gone
		}
	}()
	if err := prepare(buildDir); err != nil {
		return err
	}
	child := exec.Command("/proc/self/exe", os.Args[1:]...)
	child.Env = append(os.Environ(), buildDirVariable+"="+buildDir)
	child.Stdout, child.Stderr = os.Stdout, os.Stderr
	child.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWNET | syscall.CLONE_NEWPID,
		Pdeathsig:  syscall.SIGKILL,
	}
	runtime.LockOSThread() // Pdeathsig fires when the parent thread exits
	return child.Run()
}

// prepare builds the packages of two versions, and a minimal Debian root file system.
func prepare(buildDir string) error {
	var both errgroup.Group
	both.Go(func() error {
		return runQuietly("debootstrap", "--variant=minbase", "--include=systemd-sysv", "bookworm", filepath.Join(buildDir, "debian"))
	})
	both.Go(func() error {
		for _, version := range []string{oldVersion, newVersion} {
			if err := build(version, filepath.Join(buildDir, "dist")); err != nil {
				return err
			}
		}
		return nil
	})
	return both.Wait()
}

// build builds all release artifacts from the current source.
func build(version, folder string) error {
	return runQuietly("go", "run", "..", "--clone", "../../..", "--version", version, "--out", folder)
}

func inside(m *testing.M) error {
	if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("keep mounts inside: %w", err)
	}
	for kind, target := range map[string]string{"proc": "/proc", "tmpfs": "/run"} {
		if err := syscall.Mount(kind, target, kind, 0, ""); err != nil {
			return fmt.Errorf("mount %s: %w", target, err)
		}
	}
	if err := runQuietly("ip", "link", "set", "lo", "up"); err != nil {
		return err
	}
	if code := m.Run(); code != 0 {
		return fmt.Errorf("exit code %d", code)
	}
	return nil
}

func runQuietly(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %v: %w\n%s", name, args, err, out)
	}
	return nil
}
