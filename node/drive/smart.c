/* smart: the members are those of smartmontools 7.0 and later. */
#include "node/drive/smart.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/decimal.h"
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OUTPUT_BYTES_MAX          (256u << 10)
#define ATTRIBUTE_BYTES_MAX       4096
#define VPD_HEADER_BYTES          4 /* before the serial number in SCSI's VPD page 0x80 */
/* bits of NVMe's critical warning */
#define NVME_WARNS_OF_HEAT        0x02u
#define NVME_WARNS_OF_RELIABILITY 0x04u /* also set when the rated writes are reached */
#define SCSI_ASC_WARNING          0x0B  /* additional sense code; a predicted failure has 0x5D */
/* Below the 60 degrees that most hard disks are rated for, and where SSDs begin to throttle. */
#define HOT_HDD_C                 55
#define HOT_SSD_C                 70
#define TEMPERATURE_AGE_NS        (VS_NS_PER_S * 2 * 3600)

/* Read /sys/block/NAME/FILE from the offset `skip` on. False: it is missing or blank. */
static bool sysfs_read(const char *root, const char *name, const char *file, size_t skip,
                       char ret[DISK_LABEL_BYTES])
{
    VS_AUTO_FREE char *text = NULL;
    char path[PATH_MAX];
    size_t len = 0;

    snprintf(path, sizeof(path), "%s/sys/block/%s/%s", root, name, file);
    if (text_file_load(path, ATTRIBUTE_BYTES_MAX, &text, &len) < 0 || len <= skip)
        return false;
    disk_label_copy(ret, DISK_LABEL_BYTES, text + skip);
    return ret[0] != '\0';
}

void smart_disk_init(struct smart_disk *d, const char *root, const char *name)
{
    char number[DISK_LABEL_BYTES];

    *d = (struct smart_disk){ .sectors = { SMART_UNKNOWN, SMART_UNKNOWN, SMART_UNKNOWN } };
    disk_label_copy(d->name, sizeof(d->name), name);
    (void)sysfs_read(root, d->name, "device/model", 0, d->model);
    if (!sysfs_read(root, d->name, "device/serial", 0, d->serial) &&
        !sysfs_read(root, d->name, "device/vpd_pg80", VPD_HEADER_BYTES, d->serial))
        (void)sysfs_read(root, d->name, "serial", 0, d->serial);
    if (sysfs_read(root, d->name, "diskseq", 0, number)) /* since Linux 5.15 */
        d->sequence = strtoull(number, NULL, 10);
}

static void counter_add(uint64_t *counter, uint64_t value)
{
    value = value < UINT32_MAX ? value : UINT32_MAX;
    *counter = *counter == SMART_UNKNOWN ? value : *counter + value;
}

static void counter_read(uint64_t *counter, const struct vs_json *object, const char *key)
{
    uint64_t value;

    if (vs_json_get_u64(object, key, &value) == 0)
        counter_add(counter, value);
}

/* Vendors use these numbers for other things too: on some SSDs 198 counts the GiB that were read,
 * and 197 corrected errors. smartctl knows the meaning from its database of drives, and names the
 * attribute accordingly. */
static const struct {
    uint64_t id;
    enum smart_counter counter;
    const char *name_part;
} ata_attributes[] = {
    { 5, SMART_REALLOCATED, "Realloc" },      { 5, SMART_REALLOCATED, "Retired" },
    { 5, SMART_REALLOCATED, "Bad_Bl" },       { 187, SMART_UNCORRECTABLE, "Unc" },
    { 187, SMART_UNCORRECTABLE, "UE_Count" }, { 197, SMART_PENDING, "Pending_Sector" },
    { 197, SMART_UNCORRECTABLE, "Unc_Read" }, { 198, SMART_UNCORRECTABLE, "Unc" },
};

/* Return SMART_COUNTERS for any other attribute. Without a name, the number decides. */
static enum smart_counter counter_of_attribute(uint64_t id, const char *name)
{
    for (size_t i = 0; i < sizeof(ata_attributes) / sizeof(ata_attributes[0]); i++) {
        const bool has_name = name == NULL || strstr(name, ata_attributes[i].name_part) != NULL;

        if (ata_attributes[i].id == id && has_name)
            return ata_attributes[i].counter;
    }
    return SMART_COUNTERS;
}

static void ata_read(const struct vs_json *table, uint64_t sectors[SMART_COUNTERS])
{
    for (const struct vs_json *a = vs_json_first(table); a != NULL; a = vs_json_next(a)) {
        /* The raw value may have vendor data in its upper bytes; the string has been decoded. */
        const char *raw = vs_json_get_text(vs_json_get(a, "raw"), "string");
        enum smart_counter counter;
        uint64_t id, value;

        if (raw == NULL || vs_json_get_u64(a, "id", &id) < 0 ||
            vs_decimal(&raw, UINT32_MAX, &value) < 0)
            continue;
        counter = counter_of_attribute(id, vs_json_get_text(a, "name"));
        if (counter < SMART_COUNTERS)
            counter_add(&sectors[counter], value);
    }
}

static void scsi_read(const struct vs_json *j, uint64_t sectors[SMART_COUNTERS])
{
    static const char *const logs[] = { "read", "write", "verify" };

    counter_read(&sectors[SMART_REALLOCATED], j, "scsi_grown_defect_list");
    counter_read(&sectors[SMART_PENDING], vs_json_get(j, "scsi_pending_defects"), "count");
    for (size_t i = 0; i < sizeof(logs) / sizeof(logs[0]); i++)
        counter_read(&sectors[SMART_UNCORRECTABLE],
                     vs_json_get(vs_json_get(j, "scsi_error_counter_log"), logs[i]),
                     "total_uncorrected_errors");
}

static void label_read(char label[DISK_LABEL_BYTES], const struct vs_json *j, const char *key)
{
    if (vs_json_get_text(j, key) != NULL)
        disk_label_copy(label, DISK_LABEL_BYTES, vs_json_get_text(j, key));
}

/* The two functions below take a warning out of the drive's assessment. They return whether the
 * drive reports nothing else. */
static bool nvme_only_warns(struct smart_disk *d, const struct vs_json *log)
{
    uint64_t bits = 0, percentage_used = 0, harmless = NVME_WARNS_OF_HEAT;

    (void)vs_json_get_u64(log, "critical_warning", &bits);
    (void)vs_json_get_u64(log, "percentage_used", &percentage_used);
    if ((bits & NVME_WARNS_OF_HEAT) != 0)
        d->is_hot = true;
    if ((bits & NVME_WARNS_OF_RELIABILITY) != 0 && percentage_used >= 100) {
        d->caution = SMART_CAUTION_WORN;
        harmless |= NVME_WARNS_OF_RELIABILITY;
    }
    return bits != 0 && (bits & ~harmless) == 0;
}

static bool scsi_only_warns(struct smart_disk *d, const struct vs_json *exception)
{
    uint64_t code = 0, qualifier = 0;

    (void)vs_json_get_u64(exception, "asc", &code);
    (void)vs_json_get_u64(exception, "ascq", &qualifier);
    if (code != SCSI_ASC_WARNING)
        return false;
    /* the specified, the critical and the operating limit of the temperature */
    if (qualifier == 0x01 || qualifier == 0x0A || qualifier == 0x0C)
        d->is_hot = true;
    else
        d->caution = SMART_CAUTION_OTHER;
    return true;
}

int smart_disk_parse(struct smart_disk *d, const char *text, size_t len)
{
    const struct vs_json *nvme, *status;
    uint64_t temperature_c = 0, rpm = 0;
    bool has_passed = true, is_assessed, only_warns;
    struct vs_json *j;
    int r = vs_json_parse(text, len, &j);

    if (r < 0)
        return r;
    label_read(d->model, j, "scsi_model_name");
    label_read(d->model, j, "model_name");
    label_read(d->serial, j, "serial_number");
    for (unsigned i = 0; i < SMART_COUNTERS; i++)
        d->sectors[i] = SMART_UNKNOWN;
    ata_read(vs_json_get(vs_json_get(j, "ata_smart_attributes"), "table"), d->sectors);
    scsi_read(j, d->sectors);
    nvme = vs_json_get(j, "nvme_smart_health_information_log");
    counter_read(&d->sectors[SMART_UNCORRECTABLE], nvme, "media_errors");

    (void)vs_json_get_u64(vs_json_get(j, "temperature"), "current", &temperature_c);
    (void)vs_json_get_u64(j, "rotation_rate", &rpm);
    d->temperature_c = temperature_c < UINT8_MAX / 2 ? (unsigned)temperature_c : 0;
    d->is_hot = d->temperature_c >= (rpm > 0 ? HOT_HDD_C : HOT_SSD_C);

    /* smartctl calls a drive failed that only warns, and a failed drive is drained. */
    status = vs_json_get(j, "smart_status");
    is_assessed = vs_json_get_bool(status, "passed", &has_passed) == 0;
    d->caution = SMART_CAUTION_NONE;
    only_warns = nvme_only_warns(d, nvme) || scsi_only_warns(d, vs_json_get(status, "scsi"));
    d->has_passed = is_assessed && has_passed;
    d->has_failed = !has_passed && !only_warns;
    vs_json_free(j);
    return 0;
}

void smart_disk_refresh(struct smart_disk *d, int64_t real_ns)
{
    const char *dir = getenv("VSTACK_SMART_DIR");
    VS_AUTO_FREE char *text = NULL;
    struct text_file_stamp stamp;
    char path[PATH_MAX];
    size_t len;

    snprintf(path, sizeof(path), "%s/%s-%" PRIu64 ".json", dir != NULL ? dir : SMART_DIR, d->name,
             d->sequence);
    text_file_stamp(path, &stamp);
    if (memcmp(&stamp, &d->stamp, sizeof(stamp)) != 0 &&
        text_file_load(path, OUTPUT_BYTES_MAX, &text, &len) == 0) {
        (void)smart_disk_parse(d, text, len);
        d->stamp = stamp;
    }
    if (real_ns - (int64_t)d->stamp.changed_ns > TEMPERATURE_AGE_NS) { /* It may be asleep. */
        d->temperature_c = 0;
        d->is_hot = false;
    }
}
