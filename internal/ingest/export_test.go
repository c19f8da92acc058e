package ingest

// SetBudget sets how many more bytes may be unpacked from a workbook.
func (f *File) SetBudget(bytes int64) { f.book.budget = bytes }
