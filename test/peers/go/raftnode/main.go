// Command raftnode runs nodes of etcd's Raft library for the tests in test/src/raft, which own the clock, the network,
// the disks and the state machines. Each line of standard input is one node's turn in JSON, and gets one line in
// response. Raft's own types travel in their wire encoding.
package main

import (
	"bufio"
	cryptorand "crypto/rand"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"os"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// The types of the requests and responses mirror test/src/raft/node.ts.
type stored struct {
	HardState []byte   `json:"hardState,omitempty"`
	Snapshot  []byte   `json:"snapshot,omitempty"`
	Entries   [][]byte `json:"entries,omitempty"`
}

type start struct {
	stored
	Seed, MaxAppendBytes              uint64
	ElectionTicks, MaxAppendsInFlight int
	PreVote                           bool
}

type input struct {
	Kind      string
	ID, Index uint64
	Data      []byte
	Delivered bool
}

type request struct {
	ID     uint64
	Start  *start
	Inputs []input
}

type read struct {
	Index   uint64 `json:"index"`
	Context []byte `json:"context"`
}

type response struct {
	Writes    []stored `json:"writes,omitempty"`
	Messages  [][]byte `json:"messages,omitempty"`
	Committed [][]byte `json:"committed,omitempty"`
	Reads     []read   `json:"reads,omitempty"`
	Panic     string   `json:"panic,omitempty"`
}

type node struct {
	raw     *raft.RawNode
	storage *raft.MemoryStorage
	// The library takes Advance to mean that everything is applied, so it waits for these membership changes.
	unappliedChanges int
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func decode[M proto.Message](data []byte, message M) M {
	check(proto.Unmarshal(data, message))
	return message
}

func encodeAll[M proto.Message](messages []M) (encoded [][]byte) {
	for _, message := range messages {
		encoded = append(encoded, must(proto.Marshal(message)))
	}
	return encoded
}

func newNode(id uint64, from *start) *node {
	// The library draws its election timeouts from crypto/rand, and a run must replay.
	var seed [32]byte
	binary.BigEndian.PutUint64(seed[:], from.Seed)
	cryptorand.Reader = rand.NewChaCha8(seed)

	storage := raft.NewMemoryStorage()
	snapshot := decode(from.Snapshot, &raftpb.SnapshotMetadata{})
	if snapshot.GetIndex() > 0 {
		check(storage.ApplySnapshot(&raftpb.Snapshot{Metadata: snapshot}))
	}
	for _, entry := range from.Entries {
		check(storage.Append([]*raftpb.Entry{decode(entry, &raftpb.Entry{})}))
	}
	check(storage.SetHardState(decode(from.HardState, &raftpb.HardState{})))
	return &node{storage: storage, raw: must(raft.NewRawNode(&raft.Config{
		ID:                       id,
		ElectionTick:             from.ElectionTicks,
		HeartbeatTick:            1,
		Storage:                  storage,
		MaxSizePerMsg:            from.MaxAppendBytes,
		MaxCommittedSizePerReady: 1 << 20,
		MaxInflightMsgs:          from.MaxAppendsInFlight,
		CheckQuorum:              true,
		PreVote:                  from.PreVote,
		Logger:                   &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	}))}
}

// take ignores the errors of dropped messages and proposals, which look like network loss to the tests.
func (n *node) take(in input) {
	switch in.Kind {
	case "tick":
		n.raw.Tick()
	case "campaign":
		_ = n.raw.Campaign()
	case "receive":
		_ = n.raw.Step(decode(in.Data, &raftpb.Message{}))
	case "propose":
		_ = n.raw.Propose(in.Data)
	case "change":
		_ = n.raw.ProposeConfChange(decode(in.Data, &raftpb.ConfChange{}))
	case "read":
		n.raw.ReadIndex(in.Data)
	case "transfer":
		n.raw.TransferLeader(in.ID)
	case "unreachable":
		n.raw.ReportUnreachable(in.ID)
	case "snapshotSent":
		status := raft.SnapshotFailure
		if in.Delivered {
			status = raft.SnapshotFinish
		}
		n.raw.ReportSnapshot(in.ID, status)
	case "applied":
		if in.Data != nil {
			n.raw.ApplyConfChange(decode(in.Data, &raftpb.ConfChange{}))
			if n.unappliedChanges--; n.unappliedChanges == 0 {
				n.raw.Advance(raft.Ready{})
			}
		}
	case "compact":
		snapshot := decode(in.Data, &raftpb.SnapshotMetadata{})
		must(n.storage.CreateSnapshot(snapshot.GetIndex(), snapshot.GetConfState(), nil))
		check(n.storage.Compact(in.Index))
	case "written":
		// The tests make a Go node's writes durable before they send its messages.
	default:
		panic("unknown input " + in.Kind)
	}
}

func (n *node) drain() (out response) {
	for n.unappliedChanges == 0 && n.raw.HasReady() {
		ready := n.raw.Ready()
		write := stored{Entries: encodeAll(ready.Entries)}
		if !raft.IsEmptySnap(ready.Snapshot) {
			check(n.storage.ApplySnapshot(ready.Snapshot))
			write.Snapshot = must(proto.Marshal(ready.Snapshot.GetMetadata()))
		}
		if !raft.IsEmptyHardState(ready.HardState) {
			write.HardState = must(proto.Marshal(ready.HardState))
		}
		check(n.storage.Append(ready.Entries))
		out.Writes = append(out.Writes, write)
		out.Messages = append(out.Messages, encodeAll(ready.Messages)...)
		out.Committed = append(out.Committed, encodeAll(ready.CommittedEntries)...)
		for _, state := range ready.ReadStates {
			out.Reads = append(out.Reads, read{state.Index, state.RequestCtx})
		}
		for _, entry := range ready.CommittedEntries {
			if entry.GetType() == raftpb.EntryConfChange {
				n.unappliedChanges++
			}
		}
		if n.unappliedChanges == 0 {
			n.raw.Advance(ready)
		}
	}
	return out
}

func turn(nodes map[uint64]*node, line []byte) (out response) {
	defer func() {
		if reason := recover(); reason != nil {
			out = response{Panic: fmt.Sprint(reason)}
		}
	}()
	var asked request
	check(json.Unmarshal(line, &asked))
	if asked.Start != nil {
		nodes[asked.ID] = newNode(asked.ID, asked.Start)
	}
	for _, in := range asked.Inputs {
		nodes[asked.ID].take(in)
	}
	return nodes[asked.ID].drain()
}

func main() {
	nodes := map[uint64]*node{}
	in, out := bufio.NewReader(os.Stdin), bufio.NewWriter(os.Stdout)
	for {
		line, err := in.ReadBytes('\n')
		if err == io.EOF {
			return
		}
		check(err)
		check(json.NewEncoder(out).Encode(turn(nodes, line)))
		if in.Buffered() == 0 {
			check(out.Flush())
		}
	}
}
