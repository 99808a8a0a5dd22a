// Lists on seaweedfs/raft, with its gRPC transport. The arguments are this server's address, then those of all.
package main

import (
	"flag"
	"log"
	"net"
	"os"
	"time"

	"findings/lists"

	"github.com/seaweedfs/raft"
	"github.com/seaweedfs/raft/protobuf"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

var state = lists.New()

// Reads are commands too: the library has no other way to make them linearizable.
type command struct{ Request string }

func (c *command) CommandName() string { return "request" }

func (c *command) Apply(raft.Context) (any, error) { return state.Apply(c.Request), nil }

func main() {
	flag.Parse()
	own, all := flag.Arg(0), flag.Args()[1:]
	raft.RegisterCommand(&command{})
	transport := raft.NewGrpcTransporter(grpc.WithTransportCredentials(insecure.NewCredentials()))
	server := lists.Must(raft.NewServer(own, ".", transport, state, nil, own))
	server.SetHeartbeatInterval(150 * time.Millisecond)
	server.SetElectionTimeout(500 * time.Millisecond)
	server.AddEventListener(raft.StateChangeEventType, func(event raft.Event) {
		log.Println("entering", event.Value(), "state")
	})
	if err := server.LoadSnapshot(); !os.IsNotExist(err) {
		lists.Check(err)
	}
	lists.Check(server.Init())
	for _, address := range all {
		lists.Check(server.AddPeer(address, address))
	}
	lists.Check(server.Start())
	peers := grpc.NewServer()
	protobuf.RegisterRaftServer(peers, raft.NewGrpcServer(server))
	go peers.Serve(lists.Must(net.Listen("tcp", own)))
	if own == all[0] && server.IsLogEmpty() && server.Term() == 0 {
		time.Sleep(200 * time.Millisecond) // until the others listen
		lists.Must(server.Do(&raft.DefaultJoinCommand{Name: own, ConnectionString: own}))
	}
	state.Serve(func(request string) ([]byte, error) {
		result, err := server.Do(&command{request})
		if err == raft.NotLeaderError {
			return nil, lists.ErrNotLeader
		} else if err != nil {
			return nil, err
		}
		return result.([]byte), nil
	})
}
