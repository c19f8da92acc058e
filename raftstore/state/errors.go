package state

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/internal/errcodes"
)

var (
	// ErrSnapshot is returned when a snapshot is corrupt, of another version, not
	// canonical, or violates a limit or an invariant.
	ErrSnapshot = errors.New("invalid state snapshot")
	// ErrCommand is returned when a command cannot be built: too long, or not encodable.
	ErrCommand = errors.New("invalid command")
)

// Code says why a command was refused. The list is closed and the numbers are in
// snapshots and in recorded responses: do not renumber.
type Code uint16

// The codes. Package errcodes describes each of them.
const (
	CodeOK                  Code = 0
	CodeInvalidArgument     Code = 1
	CodeUndecodable         Code = 2
	CodeUnsupported         Code = 3
	CodeNotBootstrapped     Code = 4
	CodeAlreadyBootstrapped Code = 5
	CodeRequestExpired      Code = 6
	CodeNonceReused         Code = 7
	CodeRequestTableFull    Code = 8
	CodePermissionDenied    Code = 9
	CodeLastAdmin           Code = 10
	CodeAccountTableFull    Code = 11

	CodeUnknownBlob    Code = 20
	CodeBlobConflict   Code = 21
	CodeBlobInUse      Code = 22
	CodeBlobQuota      Code = 23
	CodeBlobTableFull  Code = 24
	CodeBlobRevoked    Code = 25
	CodeTooFewCopies   Code = 26
	CodeHolderLimit    Code = 27
	CodeWrongRegion    Code = 28
	CodeRegionConflict Code = 29

	CodeBrainLimit      Code = 40
	CodeBrainTaken      Code = 41
	CodeNameTaken       Code = 42
	CodeUnknownBrain    Code = 43
	CodeUnknownModule   Code = 44
	CodeModuleExists    Code = 45
	CodeModuleNotReady  Code = 46
	CodeModuleNotActive Code = 47
	CodeVersionLimit    Code = 48

	CodeUnknownArguments    Code = 60
	CodePlanMismatch        Code = 61
	CodeKeySetRequired      Code = 62
	CodeTaskConflict        Code = 63
	CodeIdempotencyConflict Code = 64
	CodeClientQuota         Code = 65
	CodeQueueFull           Code = 66
	CodeTaskTableFull       Code = 67
	CodeUnknownTask         Code = 68
	CodeTaskNotQueued       Code = 69
	CodeStaleFence          Code = 70
	CodeTaskEnded           Code = 71
	CodeTaskOpen            Code = 72
	CodeNodeBarred          Code = 73
	CodeLeaseLimit          Code = 74

	CodeNoSetup          Code = 80
	CodeSetupMismatch    Code = 81
	CodeProofNotAwaited  Code = 82
	CodeProofRejected    Code = 83
	CodeNoProof          Code = 84
	CodeVerdictConflict  Code = 85
	CodeOwnProof         Code = 86
	CodeAttestationEnded Code = 87

	CodeTokenRefused   Code = 100
	CodeTokenTableFull Code = 101
	CodeUnknownNode    Code = 102
	CodeNodeConflict   Code = 103
	CodeNodeTableFull  Code = 104
	CodeVoterLimit     Code = 105
	CodeLastVoter      Code = 106
	CodeSeatLimit      Code = 107

	CodeChallengeOpen      Code = 120
	CodeChallengeEnded     Code = 121
	CodeChallengeLimit     Code = 122
	CodeCommitmentMismatch Code = 123

	CodeUnknownLibrary Code = 140
	CodeLibraryTaken   Code = 141
	CodeSerialUsed     Code = 142
	CodeLibraryLimit   Code = 143
	CodeNameOfLibrary  Code = 144
	CodeUnknownSeal    Code = 145
	CodeNameOfSeal     Code = 146
	CodeSealSerial     Code = 147
	CodeSealLimit      Code = 148

	CodeTooFewUnits    Code = 160
	CodePriceRose      Code = 161
	CodeNoUnits        Code = 162
	CodeNotSigned      Code = 163
	CodeAllowanceSpent Code = 164
	CodeNoValidator    Code = 165
	CodeBondTooSmall   Code = 166
	CodeNodeLapsed     Code = 167
	CodeLicenceNeeded  Code = 168
	CodeLicenceLocked  Code = 169
	CodeBudgetSpent    Code = 170
	CodeNotHeld        Code = 171
	CodePageMismatch   Code = 172
	CodeRestored       Code = 173
	CodePurseTableFull Code = 174
	CodeReceiptsWait   Code = 175
	CodeNotOperator    Code = 176

	CodeUnknownStudy  Code = 180
	CodeStudyLimit    Code = 181
	CodeStudyPhase    Code = 182
	CodeStudyClosed   Code = 183
	CodeStudyConflict Code = 184
)

// row returns the code's row in package errcodes; an unknown code has an empty row.
func (c Code) row() errcodes.Row {
	for _, r := range errcodes.Rows() {
		if Code(r.Number) == c {
			return r
		}
	}
	return errcodes.Row{}
}

// String returns the stable word of the code, such as "unknown_blob".
func (c Code) String() string {
	if c == CodeOK {
		return "ok"
	}
	if word := c.row().Word; word != "" {
		return word
	}
	return fmt.Sprintf("code_%d", uint16(c))
}

// Fix returns a sentence that tells the caller what to do; "" for [CodeOK].
func (c Code) Fix() string { return c.row().Fix }

// Valid reports whether c is one of the listed codes.
func (c Code) Valid() bool {
	return c <= CodeAccountTableFull || (c >= CodeUnknownBlob && c <= CodeRegionConflict) ||
		(c >= CodeBrainLimit && c <= CodeVersionLimit) ||
		(c >= CodeUnknownArguments && c <= CodeLeaseLimit) ||
		(c >= CodeNoSetup && c <= CodeAttestationEnded) ||
		(c >= CodeTokenRefused && c <= CodeSeatLimit) ||
		(c >= CodeChallengeOpen && c <= CodeCommitmentMismatch) ||
		(c >= CodeUnknownLibrary && c <= CodeSealLimit) ||
		(c >= CodeTooFewUnits && c <= CodeNotOperator) ||
		(c >= CodeUnknownStudy && c <= CodeStudyConflict)
}

// Codes returns every code in ascending order, [CodeOK] first.
func Codes() []Code {
	codes := []Code{CodeOK}
	for _, r := range errcodes.Rows() {
		codes = append(codes, Code(r.Number))
	}
	return codes
}

// Error is a refused command. It carries names, numbers and digests only.
type Error struct {
	// Code is the reason; never CodeOK.
	Code Code
	// Field is the field of the command at fault, "" if none is.
	Field string
	// Message describes the problem for people. Unlike Code and Field it is not part of the
	// replicated state, so its wording may differ between releases.
	Message string
}

// Error implements error.
func (e *Error) Error() string {
	if e.Field == "" {
		return e.Code.String() + ": " + e.Message
	}
	return e.Code.String() + ": " + e.Field + ": " + e.Message
}

// Fix returns a sentence that tells the caller what to do.
func (e *Error) Fix() string { return cmp.Or(advice(e.Message), e.Code.Fix()) }

// Is makes errors.Is match any Error of the same code.
func (e *Error) Is(target error) bool {
	t, ok := target.(*Error)
	return ok && t.Code == e.Code
}

// messageBytesMax bounds a message, which may quote the command.
const messageBytesMax = 256

// refuse builds the refusal of a command.
func refuse(code Code, field, format string, args ...any) *Error {
	msg := fmt.Sprintf(format, args...)
	if len(msg) > messageBytesMax {
		msg = strings.ToValidUTF8(msg[:messageBytesMax], "")
	}
	return &Error{Code: code, Field: field, Message: msg}
}
