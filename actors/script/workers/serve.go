package workers

import (
	"errors"
	"io"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"sojourn/actors/script"
	"sojourn/actors/script/machine"
)

// Argument is what this program is started with to be a worker.
const Argument = "run-scripts"

// Main is the whole of a worker. It returns the process's exit code.
func Main() int { return work(machine.DefaultLimits(), confine) }

func work(l machine.Limits, confine func() error) int {
	signal.Ignore(os.Interrupt, syscall.SIGTERM, syscall.SIGHUP) // the member ends it: logins go on while that is asked to end
	volunteer()
	if err := serve(newLine(os.Stdin, os.Stdout), l, confine); err != nil {
		_, _ = io.WriteString(os.Stderr, err.Error())
		return 1
	}
	return 0
}

// errDropped ends a script whose member has turned to others.
var errDropped = errors.New("dropped")

func serve(member *line, l machine.Limits, confine func() error) error {
	m, err := machine.New()
	if err != nil {
		return err
	}
	defer m.Close()
	var warnings []string
	if err := confine(); err != nil {
		warnings = append(warnings, err.Error())
	}
	if err := member.say(ready, warnings...); err != nil {
		return err
	}
	for {
		next, err := member.hear()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if next.kind != job || len(next.texts) != 3 || len(next.texts[2]) != len(machine.Job{}.Seed) {
			return errors.New("received a message that is not a script")
		}
		if err := run(m, member, l, machine.Job{Text: next.texts[0], World: next.texts[1], Seed: [32]byte([]byte(next.texts[2]))}); err != nil {
			return err
		}
	}
}

// run runs a script. An error is one of the line.
func run(m *machine.Machine, member *line, l machine.Limits, j machine.Job) error {
	var lost error
	out, err := politely(func() (string, error) {
		defer machine.Watch(machine.Processor, l.Time, m.Interrupt)()
		return m.Do(l, j, func(what, arguments string) (string, error) {
			if lost = member.say(asks, what, arguments); lost != nil {
				return "", lost
			}
			var reply message
			if reply, lost = member.hear(); lost != nil {
				return "", lost
			}
			if reply.kind != answer || len(reply.texts) != 1 {
				return "", errDropped
			}
			return reply.texts[0], nil
		})
	})
	fault, own := errors.AsType[*script.Error](err)
	switch {
	case lost != nil:
		return lost
	case errors.Is(err, errDropped):
		return nil
	case own:
		return member.say(failure, fault.Script, strconv.Itoa(fault.Line), strconv.Itoa(fault.Column), fault.Text)
	case err != nil:
		return err
	}
	return member.say(left, out)
}

// equal is how long a script computes like any other work of the machine. After that it gets
// what others leave of the processors.
const equal = 20 * time.Millisecond

// politely runs a script on a thread that gives way when that takes long. Such a thread ends
// with it, as its priority cannot be raised again.
func politely(f func() (string, error)) (out string, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread()
		thread, gaveWay := threadID(), false
		stop := machine.Watch(machine.Processor, equal, func() { gaveWay = giveWay(thread) })
		out, err = f()
		if stop(); !gaveWay {
			runtime.UnlockOSThread()
		}
	}()
	<-done
	return out, err
}
