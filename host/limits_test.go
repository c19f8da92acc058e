package host_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/admit"
	"github.com/cerberus-host/cerberus/host/admit/meter"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/identity"
	shelf "github.com/cerberus-host/cerberus/host/internal/library"
	"github.com/cerberus-host/cerberus/host/port"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/library/search"
	"github.com/cerberus-host/cerberus/internal/picture"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/library/extract"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// limit is one row of docs/LIMITS.md.
type limit struct {
	what  string
	value any
}

// bytesOf shows a size in the unit that divides it.
type bytesOf int64

func (b bytesOf) String() string {
	for _, u := range []struct {
		shift int
		name  string
	}{{40, "TiB"}, {30, "GiB"}, {20, "MiB"}, {10, "KiB"}} {
		if unit := bytesOf(1) << u.shift; b >= unit && b%unit == 0 {
			return fmt.Sprintf("%d %s", b/unit, u.name)
		}
	}
	return fmt.Sprintf("%d bytes", int64(b))
}

func requestLimits() []limit {
	return []limit{
		{"one request message", bytesOf(api.MessageBytesMax)},
		{"one chunk of a blob", bytesOf(blob.PostedBytes)},
		{"pending handshakes", port.HandshakesMaxDefault},
		{"duration of one handshake", port.HandshakeTimeoutDefault},
		{"open connections from non-members", port.ConnectionsMaxDefault},
		{"unary calls in flight", api.RequestsMaxDefault},
		{"further ones at a member of seals, for buyers that have few", api.RequestsMaxDefault / 2},
		{"streams in flight", api.WatchesMaxDefault},
		{"expiry of a signature, ahead of the node's clock", identity.ExpiryAheadMax},
		{"one blob", bytesOf(blob.BytesMax)},
		{"open uploads of one owner", blob.UploadsPerOwnerDefault},
		{"open uploads of a node", blob.UploadsMaxDefault},
		{"idle time of an upload before it is deleted", blob.UploadAgeDefault},
	}
}

func fileLimits() []limit {
	return []limit{
		{"request", bytesOf(abi.RequestBytesMax)},
		{"table of requests that is not read as a stream, as UTF-8", bytesOf(ingest.TableBytesMax)},
		{"cells of a table", ingest.CellsMax},
		{"XML unpacked from a workbook", bytesOf(ingest.WorkbookBytesMax)},
		{"image", bytesOf(picture.BytesMax)},
		{"pixels of an image", picture.PixelsMax},
		{"document of a library", bytesOf(extract.FileBytesMax)},
	}
}

func moduleLimits() []limit {
	return []limit{
		{"module file", bytesOf(abi.ModuleBytesMax)},
		{"manifest", bytesOf(abi.ManifestBytesMax)},
		{"model", bytesOf(abi.ModelBytesMax)},
		{"combinations of public arguments", abi.PublicCombinationsMax},
		{"functions", admit.FunctionsMax},
		{"function types", admit.TypesMax},
		{"parameters of a function", admit.ParamsMax},
		{"results of a function", admit.ResultsMax},
		{"imports", admit.ImportsMax},
		{"exports", admit.ExportsMax},
		{"globals", admit.GlobalsMax},
		{"table entries", admit.TableEntriesMax},
		{"element entries", admit.ElementsMax},
		{"data segments", admit.DataSegmentsMax},
		{"locals of one function", admit.LocalsMax},
		{"locals of all functions", admit.LocalsTotalMax},
		{"body of one function", bytesOf(admit.BodyBytesMax)},
		{"nested blocks", admit.NestingMax},
		{"blocks of one function", admit.BlocksMax},
		{"sum of the squares of all functions' blocks", admit.BlockPairsMax},
		{"targets of one br_table", admit.BranchTargetsMax},
		{"targets of all br_table of one function", admit.FunctionTargetsMax},
		{"targets of all br_table", admit.TargetsTotalMax},
		{"blocks times locals of one function", admit.BlocksByLocalsMax},
		{"blocks times locals, all functions", admit.BlocksByLocalsTotalMax},
		{"guest memory", bytesOf(abi.MemoryPagesMax) << 16},
		{"weight of nested calls", meter.DepthDefault},
		{"host calls of one run", abi.HostCallsMax},
		{"gas of one run of encode", int64(abi.GasEncodeMax)},
		{"gas of one run of infer", int64(abi.GasInferMax)},
		{"gas of one run of decode", int64(abi.GasDecodeMax)},
		{"log of one run", bytesOf(abi.LogBytesMax)},
		{"duration of one guest run", runtime.DefaultRunTimeout},
		{"CPU time to compile a module", runtime.CompileCPUSeconds * time.Second},
		{"memory to compile a module", bytesOf(runtime.CompileMemoryBytes)},
	}
}

func programLimits() []limit {
	return []limit{
		{"inputs, and outputs, of a task", abi.InputsMax},
		{"length of a vector", abi.VectorLengthMax},
		{"nodes of a Program", abi.ProgramNodesMax},
		{"inline constants of a Program", abi.InlineValuesMax},
		{"gas of a Program's steps", uint64(abi.RecordedGasMax)},
		{"degree of a polynomial", abi.PolyDegreeMax},
		{"steps of a Plan", fhe.PlanStepsMax},
		{"constants of a Plan", fhe.PlanConstantsMax},
		{"text of a Plan", bytesOf(fhe.PlanBytesMax)},
		{"parameter sets", "`" + strings.Join(secureSets(), "`, `") + "`"},
	}
}

func libraryLimits() []limit {
	return []limit{
		{"passages", library.PassagesMax},
		{"text of a passage", bytesOf(library.TextBytesMax)},
		{"title, source and place of a passage, each", bytesOf(library.LabelBytesMax)},
		{"dimensions of an encoder", library.NumbersMax},
		{"different terms", search.TermsMax},
		{"rows", library.RowsMax},
		{"bytes of a row", bytesOf(library.RowBytesMax)},
		{"bytes of a row's texts", bytesOf(library.RowTextBytesMax)},
		{"one part", bytesOf(library.BlobBytesMax)},
		{"vectors in one question", 4},
		{"question requests per account, minute and node", shelf.CallsPerMinuteMax},
		{"idle time of a collection before it can be evicted from memory", shelf.IdleMin},
	}
}

func secureSets() []string {
	var names []string
	for _, name := range fhe.ParamsNames() {
		if p, err := fhe.ParamsByName(name); err == nil && p.Secure() {
			names = append(names, name)
		}
	}
	return names
}

// callPrices has a row for the functions that cost the same.
func callPrices() []limit {
	var rows []limit
	for _, p := range hostcall.Prices() {
		price := fmt.Sprintf("%d, plus %d per byte", p.Base, p.PerByte)
		if len(p.Lengths) == 0 {
			price = fmt.Sprint(p.Base)
		}
		if p.Name == "request_numbers" {
			price += fmt.Sprintf(" of the name and the keys, and %d per key", p.PerByte*p.Lengths[2].Bytes)
		}
		i := slices.IndexFunc(rows, func(l limit) bool { return l.value == price })
		if i < 0 {
			rows = append(rows, limit{"`" + p.Name + "`", price})
			continue
		}
		rows[i].what += ", `" + p.Name + "`"
	}
	return rows
}

func stateLimits() []limit {
	return []limit{
		{"Brains", abi.BrainsMax},
		{"versions of one Brain", state.VersionsMax},
		{"libraries", state.LibrariesMax},
		{"retained collections of one library", state.EditionsMax},
		{
			"retention of a replaced collection",
			time.Duration(state.EditionKeptMS) * time.Millisecond,
		},
		{"seals", state.SealsMax},
		{"removed seals whose serials are remembered", state.RemovedSealsMax},
		{"members of one seal", seal.MembersMax},
		{"accounts with their own quota in one seal", seal.AccountsMax},
		{"queued or running tasks of one client", state.LiveTasksPerClientDefault},
		{"queued or running tasks", state.LiveTasksDefault},
		{"time that a task waits for a node", time.Duration(state.QueueDeadlineDefaultMS) * time.Millisecond},
		{"attempts at one task", state.AttemptsDefault},
		{"bytes of one owner's blobs", bytesOf(state.BlobBytesPerOwnerDefault)},
		{"retained tasks, including finished ones", state.TasksMax},
		{"blobs", state.BlobsMax},
		{"addresses that hold a role", state.AccountsMax},
		{"requests remembered for deduplication", state.RequestsMax},
		{"one log entry", bytesOf(state.EntryBytesMax)},
		{"nodes", state.NodesMax},
		{"voters", state.VotersMax},
		{"unused join tokens", state.TokensMax},
		{"audit log records, for admins and for all other accounts each", state.AuditMax},
		{"lifetime of a token", state.TokenLifeMaxMS * time.Millisecond},
		{"miners of one Brain", state.MinersPerBrainMax},
		{"validators of one Brain", state.ValidatorsPerBrainMax},
		{"idle time of a Brain's seat before it can be reassigned", state.SeatIdleMS * time.Millisecond},
		{"tasks that one node is running or has yet to prove", state.LeasesPerNodeMax},
		{"deferred proofs (no client waits for them) that no node has leased", state.PromisesMax},
		{"such proofs per client", state.PromisesPerClientMax},
		{"deadline for such a proof", state.PromiseMS * time.Millisecond},
		{"unfetched results that are retained even when the cluster is full", state.UnfetchedMax},
		{"such results per client", state.UnfetchedPerClientMax},
		{"paid, unconfirmed results at which a client gets no priced task", state.PaidUnconfirmedMax},
		{"replicas of a blob before a task may use it (minimum)", state.BlobCopiesDefault},
		{"nodes recorded as holders of one blob", state.HoldersMax},
		{"regions of a blob or task", state.RegionsMax},
		{"open challenges", state.ChallengesMax},
		{"open challenges of one validator", state.ChallengesPerValidatorMax},
		{"receipts in the state before they are archived as a page", receipt.PageLength},
		{"unarchived receipts before tasks and transfers are rejected", state.ReceiptsOpenMax},
		{"retention of receipts", state.ReceiptDaysMS * time.Millisecond},
		{"addresses that have a work budget", state.BudgetsMax},
		{"accounts that have units", state.PursesMax},
		{"allowances", state.AllowancesMax},
		{"allowances of one account", state.AllowancesPerPayerMax},
		{"lease of a paid task, unless its Plan is long", state.PricedLeaseMaxMS * time.Millisecond},
		{"pools of workers", state.PoolsMax},
		{"admitted pools", state.AdmittedPoolsMax},
		{"polling workers of one voter", api.PollsMax},
	}
}

func settings() []limit {
	var rows []limit
	for _, s := range config.Settings() {
		value := s.Default
		if value == "" {
			value = "none"
		}
		rows = append(rows, limit{"`" + s.Key + "`: " + s.Help, value})
	}
	return rows
}

func TestLimitsPage(t *testing.T) {
	const path = "../docs/LIMITS.md"
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	const begin, end = "<!-- limits -->\n", "<!-- /limits -->\n"
	head, rest, ok := strings.Cut(string(page), begin)
	shown, tail, ok2 := strings.Cut(rest, end)
	if !ok || !ok2 {
		t.Fatalf("the page lacks %q or %q", begin, end)
	}
	var tables strings.Builder
	for _, table := range []struct {
		title, column string
		rows          []limit
	}{
		{"Requests and blobs", "at most", requestLimits()},
		{"Files that a client reads", "at most", fileLimits()},
		{"Modules", "at most", moduleLimits()},
		{"Programs and Plans", "at most", programLimits()},
		{"Libraries", "at most", libraryLimits()},
		{"Language Brains", "at most", languageLimits()},
		{"Seals", "at most", sealLimits()},
		{"Studies", "at most", studyLimits()},
		{"The replicated state", "at most", stateLimits()},
		{"Prices of host calls", "units of gas", callPrices()},
		{"Settings of a node", "default", settings()},
	} {
		fmt.Fprintf(&tables, "\n## %s\n\n| item | %s |\n| --- | --- |\n", table.title, table.column)
		for _, r := range table.rows {
			fmt.Fprintf(&tables, "| %s | %v |\n", r.what, r.value)
		}
	}
	tables.WriteString("\n")
	if shown == tables.String() {
		return
	}
	if !goldentest.Update() {
		t.Fatalf("%s is out of date: go test ./host -run LimitsPage -update", path)
	}
	page = []byte(head + begin + tables.String() + end + tail)
	if err := os.WriteFile(path, page, 0o644); err != nil {
		t.Fatal(err)
	}
}
