/* hold_advice: what each message says that reports work blocked by a deletion hold.
 *
 * It never names `gc --yes`: with old metadata that deletes the newer videos. Only `vstackfs gc`
 * does, together with what would be deleted. */
#ifndef VS_META_REPORT_HOLD_ADVICE_H
#define VS_META_REPORT_HOLD_ADVICE_H

#define HOLD_ADVICE                                                                                \
    "check that no file is missing, then run `vstackfs gc`; if files are missing, the metadata "   \
    "may be old: run `vstackfs recover` instead"

#endif
