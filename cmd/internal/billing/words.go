package billing

import (
	"encoding/hex"
	"strings"
	"time"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// NoteBytesMax bounds what can be said of a payment.
const NoteBytesMax = 100

// AddressText is an address that a node sent; empty where there is nobody.
func AddressText(b []byte) string {
	if len(b) == 0 {
		return ""
	}
	return "0x" + hex.EncodeToString(b)
}

// TimeText is a moment of log time; empty for none.
func TimeText(ms int64) string {
	if ms == 0 {
		return ""
	}
	return time.UnixMilli(ms).UTC().Format(time.RFC3339)
}

// RefundWord is the reason of a refund for scripts; empty where there was none.
func RefundWord(r cerberusv1.RefundReason) string {
	if r == cerberusv1.RefundReason_REFUND_REASON_UNSPECIFIED {
		return ""
	}
	return strings.ToLower(strings.TrimPrefix(r.String(), "REFUND_REASON_"))
}

// IsWork reports whether a receipt books the work of a Brain: a task, or the calls of a session.
func IsWork(r *cerberusv1.Receipt) bool {
	return r.GetKind() == cerberusv1.ReceiptKind_RECEIPT_KIND_TASK || IsCalls(r)
}

// IsCalls reports whether a receipt books the calls of a session.
func IsCalls(r *cerberusv1.Receipt) bool {
	return r.GetKind() == cerberusv1.ReceiptKind_RECEIPT_KIND_CALLS
}

// IsStudyPay reports whether a receipt books the pay for a contribution to a study.
func IsStudyPay(r *cerberusv1.Receipt) bool {
	return r.GetKind() == cerberusv1.ReceiptKind_RECEIPT_KIND_STUDY_PAY
}

// IsRerunPay reports whether a receipt books the pay of a bonded validator for one task. It
// directly follows that task's receipt, where the amount is a part of the validators' share.
func IsRerunPay(r *cerberusv1.Receipt) bool {
	return r.GetKind() == cerberusv1.ReceiptKind_RECEIPT_KIND_VALIDATING && r.GetBrain() != 0
}

// IsForfeit reports whether a receipt books a stake that a pool lost from its bond.
func IsForfeit(r *cerberusv1.Receipt) bool {
	return r.GetKind() == cerberusv1.ReceiptKind_RECEIPT_KIND_FORFEIT
}

// IsReversal reports whether a receipt books the reversal of an issue of units.
func IsReversal(r *cerberusv1.Receipt) bool {
	return r.GetKind() == cerberusv1.ReceiptKind_RECEIPT_KIND_CORRECTION &&
		len(r.GetPayee()) == 0 && !r.GetErased()
}

// Corrects returns the number of the receipt that a correction corrects, if it was recorded.
func Corrects(r *cerberusv1.Receipt) (number uint64, ok bool) {
	return r.GetCorrects(), r != nil && r.Corrects != nil
}

// KindWord is what a receipt is of.
func KindWord(k cerberusv1.ReceiptKind) string {
	return strings.ToLower(strings.TrimPrefix(k.String(), "RECEIPT_KIND_"))
}
