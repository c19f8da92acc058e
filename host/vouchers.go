package host

import "github.com/cerberus-host/cerberus/host/internal/voucher"

// openVouchers creates the book of the sessions in which clients pay for calls outside the log.
func (n *Node) openVouchers() *voucher.Book {
	return voucher.New(voucher.Config{
		Log: n.book.Raft, Self: n.book.Self(), Now: n.book.Time, Random: n.book.Random,
		Messages: n.opts.Log, Last: n.book.Last, Ready: n.ready,
		Credit: n.opts.Config.Credit, MinPrice: n.opts.Config.MinPrice,
	})
}
