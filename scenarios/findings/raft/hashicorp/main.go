// Lists on hashicorp/raft, with its own transport and stores. The arguments are this server's address, then those of all.
package main

import (
	"flag"
	"io"
	"log"
	"math/rand"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"findings/lists"

	"github.com/hashicorp/raft"
	boltdb "github.com/hashicorp/raft-boltdb/v2"
	wal "github.com/hashicorp/raft-wal"
)

var (
	storeName     = flag.String("store", "boltdb", "boltdb or wal")
	reads         = flag.String("reads", "verify", "verify (with VerifyLeader) or log (with Apply)")
	voters        = flag.Int("voters", 99, "how many of the servers vote at first")
	chores        = flag.String("chores", "", "what a leader does now and then: some of transfer,demote,remove,leave")
	snapshotEvery = flag.Uint64("snapshot-every", 8192, "SnapshotThreshold")
	trailing      = flag.Uint64("trailing", 10240, "TrailingLogs")
	segment       = flag.Int("segment", 1<<20, "the bytes of a segment of the WAL")
)

type machine struct{ *lists.State }

func (m machine) Apply(entry *raft.Log) any { return m.State.Apply(string(entry.Data)) }

func (m machine) Snapshot() (raft.FSMSnapshot, error) {
	saved, err := m.Save()
	return snapshot(saved), err
}

func (m machine) Restore(source io.ReadCloser) error {
	saved, err := io.ReadAll(source)
	if err != nil {
		return err
	}
	return m.Recovery(saved)
}

type snapshot []byte

func (s snapshot) Release() {}

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		sink.Cancel()
		return err
	}
	return sink.Close()
}

type server struct {
	*raft.Raft
	state       *lists.State
	barrierTerm atomic.Uint64
}

func (s *server) handle(request string) ([]byte, error) {
	if strings.HasPrefix(request, "get") && *reads == "verify" {
		return s.read(request)
	}
	future := s.Apply([]byte(request), time.Second)
	if err := future.Error(); err == raft.ErrNotLeader || err == raft.ErrLeadershipTransferInProgress {
		return nil, lists.ErrNotLeader
	} else if err != nil {
		return nil, err
	}
	return future.Response().([]byte), nil
}

// read needs one Barrier in each term, and a VerifyLeader within that term for each request.
func (s *server) read(request string) ([]byte, error) {
	term := s.CurrentTerm()
	if s.barrierTerm.Load() != term {
		if s.Barrier(time.Second).Error() != nil {
			return nil, lists.ErrNotLeader
		}
		s.barrierTerm.Store(term)
	}
	if s.VerifyLeader().Error() != nil {
		return nil, lists.ErrNotLeader
	}
	result := s.state.Apply(request)
	if s.CurrentTerm() != term {
		return nil, lists.ErrNotLeader
	}
	return result, nil
}

// chore gives a server its vote back. If all have one, it does one of the chores.
func (s *server) chore(all []raft.Server) (string, raft.Future) {
	votes := map[raft.ServerID]bool{}
	for _, member := range s.GetConfiguration().Configuration().Servers {
		votes[member.ID] = member.Suffrage == raft.Voter
	}
	for _, member := range all {
		if !votes[member.ID] {
			return "add", s.AddVoter(member.ID, member.Address, 0, time.Second)
		}
	}
	names, target := strings.Split(*chores, ","), all[rand.Intn(len(all))].ID
	switch name := names[rand.Intn(len(names))]; name {
	case "demote":
		return name, s.DemoteVoter(target, 0, time.Second)
	case "remove":
		return name, s.RemoveServer(target, 0, time.Second)
	case "leave":
		return name, s.RemoveServer(raft.ServerID(flag.Arg(0)), 0, time.Second)
	default:
		return name, s.LeadershipTransfer()
	}
}

func main() {
	flag.Parse()
	config := raft.DefaultConfig()
	config.LocalID, config.LogLevel, config.ShutdownOnRemove = raft.ServerID(flag.Arg(0)), "info", false
	config.HeartbeatTimeout, config.ElectionTimeout = 500*time.Millisecond, 500*time.Millisecond
	config.CommitTimeout, config.SnapshotInterval = 200*time.Millisecond, 300*time.Millisecond
	config.SnapshotThreshold, config.TrailingLogs = *snapshotEvery, *trailing
	var store interface {
		raft.LogStore
		raft.StableStore
	}
	if *storeName == "wal" {
		store = lists.Must(wal.Open(".", wal.WithSegmentSize(*segment)))
	} else {
		store = lists.Must(boltdb.NewBoltStore("raft.db"))
	}
	snapshots := lists.Must(raft.NewFileSnapshotStore(".", 2, os.Stderr))
	transport := lists.Must(raft.NewTCPTransport(flag.Arg(0), nil, 3, 10*time.Second, os.Stderr))
	var all []raft.Server
	for index, address := range flag.Args()[1:] {
		all = append(all, raft.Server{ID: raft.ServerID(address), Address: raft.ServerAddress(address)})
		if index >= *voters {
			all[index].Suffrage = raft.Nonvoter
		}
	}
	if flag.Arg(0) == flag.Arg(1) && !lists.Must(raft.HasExistingState(store, store, snapshots)) {
		lists.Check(raft.BootstrapCluster(config, store, store, snapshots, transport, raft.Configuration{Servers: all}))
	}
	s := &server{state: lists.New()}
	s.Raft = lists.Must(raft.NewRaft(config, machine{s.state}, store, store, snapshots, transport))
	go func() {
		for *chores != "" {
			time.Sleep(time.Duration(rand.Intn(2000)) * time.Millisecond)
			if s.State() == raft.Leader {
				name, future := s.chore(all)
				log.Println("chore:", name, future.Error())
			}
		}
	}()
	s.state.Serve(s.handle)
}
