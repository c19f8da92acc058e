package display

import (
	"fmt"
	"math"

	"github.com/cerberus-host/cerberus/client"
)

// LostReplies explains the part of a cost that bought no answer.
func LostReplies(c client.Cost) string {
	return "the reply to " + Counted(c.Lost, "question") + " could not be fetched again; " +
		"the cost and the quota include that call, because the member may have counted it"
}

// Quota describes the remainder of a quota, or returns "" if it is unknown or unlimited.
func Quota(q *client.Quota) string {
	if q == nil || q.Unlimited {
		return ""
	}
	text := Counted(int(q.Left), "question") + " left"
	if q.Absent > 0 {
		text += ", without the share of " + Counted(q.Absent, "absent or busy member")
	}
	return text
}

// GarbledOffer describes the garbled rows of a Brain.
func GarbledOffer(rowBytes int) string {
	return "rows need no keys, and download " + Megabytes(int64(rowBytes)) + " each (experimental)"
}

// GarbledTraffic reminds an author that the members send every garbled answer.
func GarbledTraffic(rowBytes int) string {
	return fmt.Sprintf("members send %.0f GB for a million garbled rows, and more for repetitions; "+
		"let the price cover that traffic", math.Ceil(float64(rowBytes)/1e3))
}
