package fleet

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"
)

// memberEnv is the environment variable that makes the test binary act as a member.
const memberEnv = "FLEET_TEST_MEMBER"

func TestMain(m *testing.M) {
	if os.Getenv(memberEnv) != "" {
		if err := play(os.Args[1:]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	if err := os.Setenv(memberEnv, "1"); err != nil { // child processes inherit it
		panic(err)
	}
	goleak.VerifyTestMain(m)
}

// play runs a fake member. Its HTTP endpoints return its arguments, count the datagrams on its cluster port, and
// send a datagram or open a connection to another member.
func play(args []string) error {
	flags := map[string]string{}
	for i := 1; i+1 < len(args); i += 2 {
		flags[args[i]] = args[i+1]
	}
	listener, err := net.Listen("tcp", flags["--http"])
	if err != nil {
		return err
	}
	packets, err := net.ListenPacket("udp", flags["--cluster"])
	if err != nil {
		return err
	}
	var heard atomic.Int64
	go func() {
		for b := make([]byte, 100); ; heard.Add(1) {
			if _, _, err := packets.ReadFrom(b); err != nil {
				return
			}
		}
	}()
	say := func(event string) {
		_ = json.NewEncoder(os.Stdout).Encode(map[string]string{
			"event": event, "name": flags["--name"], "http": listener.Addr().String(), "cluster": packets.LocalAddr().String(),
		})
	}
	end := make(chan os.Signal, 1)
	signal.Notify(end, syscall.SIGTERM)
	say("listening")
	if flags["--ready"] != "never" {
		say("ready")
	}
	http.HandleFunc("/am/args", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, strings.Join(args, " ")) })
	http.HandleFunc("/am/heard", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, heard.Load()) })
	http.HandleFunc("/am/send", func(w http.ResponseWriter, r *http.Request) {
		to, err := net.ResolveUDPAddr("udp", r.FormValue("to"))
		if err == nil {
			_, err = packets.WriteTo([]byte("hello"), to)
		}
		fmt.Fprint(w, err)
	})
	http.HandleFunc("/am/dial", func(w http.ResponseWriter, r *http.Request) {
		conn, err := net.DialTimeout("tcp", r.FormValue("to"), 300*time.Millisecond)
		if err == nil {
			err = conn.Close()
		}
		fmt.Fprint(w, err)
	})
	server := &http.Server{ReadHeaderTimeout: time.Second}
	go func() { _ = server.Serve(listener) }()
	<-end
	fmt.Fprintln(os.Stderr, flags["--name"], "ends in order")
	if slices.Contains(args, "unwilling") {
		return fmt.Errorf("exit with an error")
	}
	return nil
}
