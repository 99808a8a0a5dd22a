// Package lists is the replicated state and the line protocol that raft_client.py describes.
package lists

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net"
	"strings"
	"sync"
)

// ErrNotLeader says that a request had no effect.
var ErrNotLeader = errors.New("not the leader")

type State struct {
	mutex sync.Mutex
	lists map[string][]string
}

func New() *State { return &State{lists: map[string][]string{}} }

// Apply carries out "append KEY VALUE" or "get KEY", and returns the result as JSON.
func (s *State) Apply(request string) []byte {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	words := strings.Fields(request)
	if words[0] == "append" {
		s.lists[words[1]] = append(s.lists[words[1]], words[2])
		return []byte("null")
	}
	return Must(json.Marshal(s.lists[words[1]]))
}

func (s *State) Save() ([]byte, error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return json.Marshal(s.lists)
}

func (s *State) Recovery(saved []byte) error {
	var lists map[string][]string
	if err := json.Unmarshal(saved, &lists); err != nil {
		return err
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.lists = lists
	return nil
}

// Serve answers "dump" from this copy, and passes all other requests on.
func (s *State) Serve(handle func(request string) ([]byte, error)) {
	listener := Must(net.Listen("tcp", ":7000"))
	for {
		connection := Must(listener.Accept())
		go func() {
			defer connection.Close()
			for lines := bufio.NewScanner(connection); lines.Scan(); {
				if lines.Text() == "dump" {
					fmt.Fprintf(connection, "ok %s\n", Must(s.Save()))
				} else if result, err := handle(lines.Text()); err == nil {
					fmt.Fprintf(connection, "ok %s\n", result)
				} else if err == ErrNotLeader {
					fmt.Fprintln(connection, "no")
				} else {
					fmt.Fprintf(connection, "error %q\n", err)
				}
			}
		}()
	}
}

func Check(err error) {
	if err != nil {
		log.Fatal("cannot go on: ", err)
	}
}

func Must[T any](value T, err error) T {
	Check(err)
	return value
}
